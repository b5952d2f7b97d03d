package holdfast.server.irc;

import holdfast.api.service.Answer;
import holdfast.wire.ErrorSentences;

/// Tells refusals as numerics, which clients show in the window that they concern.
public final class Refusals {
  private Refusals() {}

  /// A message to `target` was refused.
  public static void ofMessage(Reply reply, String target, Answer.Refused refused) {
    switch (refused.code()) {
      case NO_SUCH_USER -> reply.numeric(Numeric.NO_SUCH_NICK, target);
      case NO_SUCH_ROOM -> reply.numeric(Numeric.NO_SUCH_CHANNEL, target);
      default ->
          reply.numeric(Numeric.CANNOT_SEND, target, "Not sent. " + ErrorSentences.of(refused));
    }
  }

  /// A change of a room was refused.
  ///
  /// @param about whom it concerns; the client itself, if nobody else
  public static void ofRoom(Reply reply, String room, String about, Answer.Refused refused) {
    switch (refused.code()) {
      case NO_SUCH_USER -> {
        boolean isIn = reply.client().rooms().contains(room);
        reply.numeric(isIn ? Numeric.NO_SUCH_NICK : Numeric.NOT_ON_CHANNEL, isIn ? about : room);
      }
      case NO_SUCH_ROOM -> reply.numeric(Numeric.NO_SUCH_CHANNEL, room);
      case NOT_A_MEMBER -> {
        if (about.equals(reply.client().nick()) || !reply.client().rooms().contains(room)) {
          reply.numeric(Numeric.NOT_ON_CHANNEL, room);
        } else {
          reply.numeric(Numeric.NOT_IN_CHANNEL, about, room);
        }
      }
      case FORBIDDEN -> reply.numeric(Numeric.NOT_OPERATOR, room, ErrorSentences.of(refused));
      default ->
          reply.numeric(Numeric.CANNOT_SEND, room, "Not done. " + ErrorSentences.of(refused));
    }
  }
}
