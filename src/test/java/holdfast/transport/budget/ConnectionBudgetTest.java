package holdfast.transport.budget;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.quota.Quota;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class ConnectionBudgetTest {
  private static final int MB = 1 << 20;

  private final ConnectionBudget budget = new ConnectionBudget(8 * MB, 4 * MB);
  private final List<String> closed = new ArrayList<>();
  private long users;

  private ConnectionBudget.Reservation open(String origin, String name) {
    ConnectionBudget.Reservation reservation = budget.open(origin);
    reservation.onEvict(() -> {
      closed.add(name);
      reservation.close();
    });
    return reservation;
  }

  private ConnectionBudget.Reservation member(String origin, String name) {
    ConnectionBudget.Reservation reservation = open(origin, name);
    reservation.markAuthenticated(++users);
    return reservation;
  }

  @Test
  void unauthenticatedClientsAreEvictedBeforeSignedInUsers() {
    member("a", "member").add(3 * MB);
    for (int i = 0; i < 10; i++) {
      open("a", "unauthenticated").add(MB);
    }
    assertTrue(closed.contains("unauthenticated"));
    assertFalse(closed.contains("member"));
    assertTrue(closed.size() >= 6, "closed " + closed);
  }

  @Test
  void addressThatHoldsTheMostIsEvictedFirst() {
    open("school", "pupil").add(500_000);
    for (int i = 0; i < 100; i++) {
      open("attacker", "attack").add(100_000);
    }
    assertFalse(closed.isEmpty());
    assertFalse(closed.contains("pupil"));
  }

  @Test
  void theLargestConnectionOfAnAddressIsEvicted() {
    for (int i = 0; i < 1_000; i++) {
      open("school", "pupil").add(1_000);
    }
    open("school", "attack").add(3 * MB);
    assertEquals(List.of("attack"), closed);
  }

  @Test
  void tenThousandClientsOfOneAddressMaySignInAtOnce() {
    ConnectionBudget ofServer = new ConnectionBudget(90 * MB, 60 * MB);
    for (int i = 0; i < 10_000; i++) {
      ConnectionBudget.Reservation reservation = ofServer.open("school");
      reservation.onEvict(() -> closed.add("pupil"));
      reservation.setOverhead(4 << 10);
      reservation.add(700);
    }
    assertEquals(List.of(), closed);
  }

  @Test
  void signedInConnectionsShareTheLimitAndTheLargestIsEvicted() {
    for (int i = 0; i < 100; i++) {
      member("a", "small").add(50_000);
    }
    member("b", "large").add(4 * MB);
    assertEquals(List.of("large"), closed);
  }

  @Test
  void eachConnectionKeepsItsGuaranteedBytesWhileMemoryIsLow() {
    ConnectionBudget.Reservation one = member("a", "one");
    assertTrue(one.allows(MB));
    member("b", "other").add(7 * MB + MB / 2);
    assertFalse(one.allows(MB));
    assertTrue(one.allows(ConnectionBudget.GUARANTEED_BYTES));
  }

  @Test
  void memoryOfAClosedConnectionCountsUntilItIsReleased() {
    ConnectionBudget.Reservation reservation = member("a", "one");
    reservation.add(MB);
    reservation.close();
    assertTrue(budget.used() >= MB);
    reservation.add(-MB);
    assertEquals(0, budget.used());
  }

  @Test
  void releasedMemoryStopsCountingAfterAWhile() {
    ConnectionBudget.Reservation reservation = member("a", "one");
    reservation.add(MB);
    reservation.add(-MB);
    reservation.releaseUnused();
    assertEquals(ConnectionBudget.CONNECTION_BYTES, budget.used());
  }

  @Test
  void newConnectionEvictsAnUnauthenticatedOneOfTheBusiestAddress() {
    open("school", "pupil");
    for (int i = 0; i < 6; i++) {
      open("attacker", "attack");
    }
    assertTrue(budget.makeRoom("home"));
    assertFalse(closed.isEmpty());
    assertFalse(closed.contains("pupil"));
    closed.clear();
    assertFalse(budget.makeRoom("attacker"), "this address's connections are too young to evict");
    assertEquals(List.of(), closed);
  }

  @Test
  void userWithTheMostConnectionsIsEvictedIfAllAreSignedIn() {
    for (int i = 0; i < 500; i++) {
      member("school", "pupil");
    }
    assertFalse(budget.makeRoom("school"), "no user has too many connections");
    for (int i = 0; i <= ConnectionBudget.USER_CONNECTIONS; i++) {
      open("school", "attack").markAuthenticated(7_000);
    }
    assertTrue(budget.makeRoom("home"));
    assertEquals(Set.of("attack"), Set.copyOf(closed));
    assertTrue(closed.size() < 10, "closed " + closed.size());
  }

  @Test
  void connectionIsNotAdmittedMerelyBecauseAnotherPortIsEvicting() {
    CompletableFuture<Boolean> isAdmitted = new CompletableFuture<>();
    Thread otherPort = new Thread(() -> isAdmitted.complete(budget.makeRoom("attacker")));
    open("attacker", "attack")
        .onEvict(() -> {
          otherPort.start();
          while (otherPort.getState() == Thread.State.RUNNABLE) {
            Thread.onSpinWait();
          }
        });
    assertTrue(budget.makeRoom("home"));
    assertFalse(isAdmitted.join());
  }

  @Test
  void addressWithManyAccountsCannotLockOutOtherAddresses() {
    member("office", "colleague");
    for (int i = 0; i < 130; i++) {
      member("attacker", "attack");
    }
    assertTrue(budget.makeRoom("home"));
    open("home", "signing in");
    while (budget.makeRoom("attacker")) {
      member("attacker", "attack");
    }
    assertEquals(Set.of("attack"), Set.copyOf(closed));
  }

  @Test
  void connectingWithoutSigningInEvictsFewUsersOfABusyAddress() {
    for (int i = 0; i < 1_000; i++) {
      member("school", "pupil");
    }
    while (budget.makeRoom("attacker")) {
      open("attacker", "attack");
    }
    assertTrue(closed.size() < 100, "closed " + closed.size());
  }

  @Test
  void userWhoHoldsTheMostIsEvictedFirst() {
    member("school", "pupil").add(MB);
    for (int i = 0; i < 100; i++) {
      ConnectionBudget.Reservation reservation = open("school", "attack");
      reservation.markAuthenticated(7_000);
      reservation.add(100_000);
    }
    assertEquals(Set.of("attack"), Set.copyOf(closed));
  }

  @Test
  void slowReadersAreEvictedBeforeLargerConnectionsAndThoseThatAreSigningIn() {
    open("a", "signing in");
    for (int i = 0; i < 4; i++) {
      ConnectionBudget.Reservation slow = member("a", "slow");
      slow.watchWrites(() -> ConnectionBudget.SLOW_WRITE_NANOS);
      slow.add(MB);
    }
    member("a", "healthy").add(4 * MB);
    assertEquals(List.of("slow", "slow"), closed);
  }

  @Test
  void aBurstToUsersDoesNotEvictThoseWhoAreSigningIn() {
    open("a", "signing in").add(10_000);
    member("b", "listener").add(9 * MB);
    assertEquals(List.of("listener"), closed);
  }

  @Test
  void unauthenticatedClientsCannotGetASlowUserEvicted() {
    ConnectionBudget.Reservation phone = member("a", "phone");
    phone.watchWrites(() -> ConnectionBudget.STALLED_WRITE_NANOS);
    phone.add(5 * MB);
    for (int i = 0; i < 100; i++) {
      open("attacker", "attack").add(100_000);
      phone.releaseUnused();
    }
    assertEquals(Set.of("attack"), Set.copyOf(closed));
  }

  @Test
  void aStalledConnectionIsEvictedOnlyWhileMemoryIsShort() {
    ConnectionBudget.Reservation stalled = member("a", "stalled");
    stalled.watchWrites(() -> ConnectionBudget.STALLED_WRITE_NANOS);
    stalled.add(3 * MB);
    stalled.releaseUnused();
    assertEquals(List.of(), closed);
    ConnectionBudget.Reservation healthy = member("a", "healthy");
    healthy.add(4 * MB + MB / 2);
    healthy.releaseUnused();
    stalled.releaseUnused();
    assertEquals(List.of("stalled"), closed);
    stalled.add(-3 * MB);
    assertTrue(healthy.allows(MB));
  }

  @Test
  void evictedConnectionStopsAtOnceAndStaysChargedWithoutCausingFurtherEvictions() {
    ConnectionBudget.Reservation other = member("a", "other");
    ConnectionBudget.Reservation large = budget.open("a");
    large.onEvict(() -> closed.add("large"));
    large.markAuthenticated(7_000);
    large.addEvents(9 * MB);
    assertFalse(large.lifeCycle().isOpen());
    assertTrue(budget.used() >= 9 * MB);
    assertFalse(other.allows(MB));
    other.add(MB);
    assertEquals(List.of("large"), closed);
    large.addEvents(-9 * MB);
    assertTrue(other.allows(MB));
  }

  @Test
  void accountOverItsShareLosesItsLargestConnectionButNotBecauseOfEvents() {
    ConnectionBudget roomy = new ConnectionBudget(80 * MB, 40 * MB);
    List<ConnectionBudget.Reservation> own = new ArrayList<>();
    for (String name : List.of("listener", "small", "large", "growing")) {
      own.add(roomy.open("a"));
      own.getLast().onEvict(() -> closed.add(name));
      own.getLast().markAuthenticated(1);
    }
    own.get(0).addEvents(30 * MB);
    own.get(1).add(MB);
    own.get(2).add(6 * MB);
    assertFalse(own.get(1).allowsRequests(MB), "the account is slowed down first");
    assertEquals(List.of(), closed);
    own.get(3).add(4 * MB);
    assertEquals(List.of("large"), closed);
  }

  @Test
  void quotaIsTheAddressesAfterTheFreeRequestsAndTheAccountsAfterSignIn() {
    ConnectionBudget.Reservation one = open("proxy", "one");
    ConnectionBudget.Reservation newcomer = open("proxy", "newcomer");
    for (int i = 0; i < ConnectionBudget.FREE_REQUESTS; i++) {
      one.handleRequest(1, () -> assertSame(newcomer.quota(), one.quota()));
    }
    one.handleRequest(1, () -> assertNotSame(newcomer.quota(), one.quota()));
    Quota ofAddress = one.quota();
    one.markAuthenticated(1);
    newcomer.markAuthenticated(1);
    assertSame(one.quota(), newcomer.quota());
    one.markUnauthenticated();
    assertSame(ofAddress, one.quota());
  }
}
