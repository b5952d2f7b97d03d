package holdfast.service.login;

import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.model.Account;
import holdfast.chat.model.InviteCode;
import holdfast.chat.model.Registration;
import holdfast.chat.model.Room;
import holdfast.node.ReadConsistency;
import holdfast.storage.Reads;
import java.util.Optional;
import java.util.function.LongSupplier;

/// Refuses registrations that the rules will refuse, before this server hashes a password for them,
/// and limits guesses at invite codes as those at passwords. The rules decide again when the
/// command is applied. Thread-safe; blocks the calling virtual thread.
public final class RegistrationGate {
  /// The account that stands for the cluster.
  private static final long CLUSTER = 0;

  private final Reads reads;
  private final ReadConsistency consistency;
  private final LoginThrottle throttle;
  private final LongSupplier time;

  /// @param time the time of the chat, ms since the epoch
  RegistrationGate(
      Reads reads, ReadConsistency consistency, LoginThrottle throttle, LongSupplier time) {
    this.reads = reads;
    this.consistency = consistency;
    this.throttle = throttle;
    this.time = time;
  }

  /// Checks whether an account may be made.
  ///
  /// @param origin the client's address, as `ClientChannel.origin`
  public void checkRegistration(Optional<String> inviteCode, String origin)
      throws RequestRejectedException, InterruptedException {
    // This server may lag behind the change that allows it.
    Optional<RequestRejectedException> refusal =
        consistency.confirmed(() -> refusal(inviteCode), Optional::isPresent);
    if (refusal.isPresent()) {
      throw refusal.get();
    }
    if (inviteCode.isPresent()) {
      checkCode(inviteCode.get(), origin);
    }
  }

  private Registration registration() {
    return Registration.ofPreference(
        Optional.ofNullable(reads.preferences(CLUSTER).get(Registration.PREFERENCE)));
  }

  /// Refuses with FORBIDDEN if nobody may enter as a guest.
  public void checkGuests() throws RequestRejectedException, InterruptedException {
    if (!consistency.confirmed(() -> registration() == Registration.GUESTS, allowed -> !allowed)) {
      throw new RequestRejectedException(ErrorCode.FORBIDDEN, Registration.NO_GUESTS);
    }
  }

  private Optional<RequestRejectedException> refusal(Optional<String> inviteCode) {
    return switch (registration()) {
      case GUESTS, OPEN -> Optional.empty();
      case INVITE ->
          inviteCode.isPresent()
              ? Optional.empty()
              : Optional.of(
                  new RequestRejectedException(
                      ErrorCode.INVITE_CODE_NEEDED, Registration.NEEDS_CODE));
      case CLOSED ->
          Optional.of(new RequestRejectedException(ErrorCode.FORBIDDEN, Registration.IS_CLOSED));
    };
  }

  /// Refuses with INVITE_CODE_NEEDED if no such code is valid.
  public void checkCode(String inviteCode, String origin)
      throws RequestRejectedException, InterruptedException {
    try (LoginThrottle.Attempt attempt = throttle.beginCode(origin)) {
      if (!consistency.confirmed(() -> isValid(inviteCode), valid -> !valid)) {
        attempt.failed();
        throw new RequestRejectedException(ErrorCode.INVITE_CODE_NEEDED, InviteCode.NOT_VALID);
      }
    }
  }

  /// Tells where a valid code leads. Refuses as `checkCode` does.
  public OkPayload.Invitation invitation(String inviteCode, String origin)
      throws RequestRejectedException, InterruptedException {
    checkCode(inviteCode, origin);
    Optional<InviteCode> code = reads.inviteCode(InviteCode.digest(inviteCode));
    return new OkPayload.Invitation(
        code.flatMap(found -> reads.room(found.room())).map(Room::name),
        code.flatMap(found -> reads.account(found.by())).map(Account::username),
        code.map(found -> reads.roomOptions(found.room()).title())
            .filter(title -> !title.isEmpty()));
  }

  private boolean isValid(String inviteCode) {
    return reads
        .inviteCode(InviteCode.digest(inviteCode))
        .filter(code -> code.until() > time.getAsLong())
        .isPresent();
  }
}
