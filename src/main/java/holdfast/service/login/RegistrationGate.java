package holdfast.service.login;

import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.model.Account;
import holdfast.chat.model.InviteCode;
import holdfast.chat.model.Registration;
import holdfast.chat.model.Room;
import holdfast.chat.model.SsoPolicy;
import holdfast.node.ReadConsistency;
import holdfast.session.ClientConnection;
import holdfast.storage.Reads;
import holdfast.util.ClusterTime;
import java.util.List;
import java.util.Optional;

/// Checks registrations before their passwords are hashed, so that no hash is computed for a
/// registration that the state machine would reject. The state machine checks again when the
/// command is applied, except for the rule of [TrialGuard]. This class also throttles the guessing
/// of invite codes. Thread-safe; blocks the calling virtual thread.
public final class RegistrationGate {
  /// The pseudo-account whose preferences hold the cluster's settings.
  private static final long CLUSTER = 0;

  private final Reads reads;
  private final ReadConsistency consistency;
  private final LoginThrottle throttle;
  private final ClusterTime time;
  private final TrialGuard trial;

  RegistrationGate(
      Reads reads,
      ReadConsistency consistency,
      LoginThrottle throttle,
      ClusterTime time,
      TrialGuard trial) {
    this.trial = trial;
    this.reads = reads;
    this.consistency = consistency;
    this.throttle = throttle;
    this.time = time;
  }

  /// Prepares for an account that an operator or `oidc.allow` admits, whatever the mode is.
  public void beforeAdmittedAccount(ClientConnection connection)
      throws RequestRejectedException, InterruptedException {
    trial.beforeAccount(connection);
  }

  /// Checks that `connection` may create an account.
  public void checkRegistration(Optional<String> inviteCode, ClientConnection connection)
      throws RequestRejectedException, InterruptedException {
    trial.beforeAccount(connection);
    // This server may not yet have applied the change that allows the registration.
    Optional<RequestRejectedException> rejection =
        consistency.confirmed(() -> rejection(inviteCode, connection), Optional::isPresent);
    if (rejection.isPresent()) {
      throw rejection.get();
    }
    if (inviteCode.isPresent()) {
      checkCode(inviteCode.get(), connection.origin());
      if (trial.registration(connection) == Registration.TEAM
          && !reads
              .run(view -> view.rows().inviteCode(InviteCode.digest(inviteCode.get())))
              .map(InviteCode::isOfficial)
              .orElse(true)) {
        throw new RequestRejectedException(ErrorCode.FORBIDDEN, Registration.NEEDS_OFFICIAL_CODE);
      }
    }
  }

  private Registration registration() {
    return Registration.ofPreference(reads.preference(CLUSTER, Registration.PREFERENCE));
  }

  /// Throws FORBIDDEN if guests are not allowed.
  public void checkGuests() throws RequestRejectedException, InterruptedException {
    if (!consistency.confirmed(() -> registration() == Registration.GUESTS, allowed -> !allowed)) {
      throw new RequestRejectedException(ErrorCode.FORBIDDEN, Registration.NO_GUESTS);
    }
  }

  private Optional<RequestRejectedException> rejection(
      Optional<String> inviteCode, ClientConnection connection) {
    if (reads.ssoPolicy().required()) {
      return Optional.of(new RequestRejectedException(ErrorCode.FORBIDDEN, SsoPolicy.NO_SIGN_UP));
    }
    return switch (trial.registration(connection)) {
      case GUESTS, OPEN -> Optional.empty();
      case INVITE, TEAM ->
          inviteCode.isPresent()
              ? Optional.empty()
              : Optional.of(
                  new RequestRejectedException(
                      ErrorCode.INVITE_CODE_NEEDED,
                      trial.chosen().isPresent()
                          ? Registration.NEEDS_CODE
                          : TrialGuard.NEEDS_INVITATION));
      case CLOSED ->
          Optional.of(new RequestRejectedException(ErrorCode.FORBIDDEN, Registration.IS_CLOSED));
    };
  }

  /// Throws INVITE_CODE_NEEDED unless the code exists and is valid.
  public void checkCode(String inviteCode, String origin)
      throws RequestRejectedException, InterruptedException {
    try (LoginThrottle.Attempt attempt = throttle.beginCode(origin)) {
      if (!consistency.confirmed(() -> isValid(inviteCode), valid -> !valid)) {
        attempt.failed();
        throw new RequestRejectedException(ErrorCode.INVITE_CODE_NEEDED, InviteCode.NOT_VALID);
      }
    }
  }

  /// Returns the room and the creator of an invite code. Throws like `checkCode` if the code is
  /// invalid.
  public OkPayload.Invitation invitation(String inviteCode, String origin)
      throws RequestRejectedException, InterruptedException {
    checkCode(inviteCode, origin);
    Optional<InviteCode> code =
        reads.run(view -> view.rows().inviteCode(InviteCode.digest(inviteCode)));
    // The title is left out, because the link's creator may have lost access to the room.
    List<String> externalRooms =
        code.map(InviteCode::externalRooms).orElse(List.of()).stream()
            .flatMap(id -> reads.room(id).stream())
            .filter(room -> !room.closed())
            .map(Room::name)
            .toList();
    return new OkPayload.Invitation(
        code.flatMap(found -> reads.room(found.room()))
            .map(Room::name)
            .or(() -> externalRooms.stream().findFirst()),
        code.flatMap(found -> reads.account(found.by())).map(Account::username),
        code.map(found -> reads.run(view -> view.rows().roomOptions(found.room())).title())
            .filter(title -> !title.isEmpty()),
        externalRooms);
  }

  private boolean isValid(String inviteCode) {
    return reads
        .run(view -> view.rows().inviteCode(InviteCode.digest(inviteCode)))
        .filter(code -> code.until() > time.millis())
        .isPresent();
  }
}
