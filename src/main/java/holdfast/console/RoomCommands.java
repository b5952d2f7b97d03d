package holdfast.console;

import static holdfast.api.RequestHeader.PLAIN;
import static holdfast.console.Arguments.account;
import static holdfast.console.Arguments.pattern;

import holdfast.api.ClientRequest;
import holdfast.api.NameSyntax;
import holdfast.api.RequestHeader;
import holdfast.chat.model.InviteCode;
import holdfast.console.Arguments.BadLineException;
import holdfast.console.Arguments.Words;
import holdfast.util.SpokenSecret;
import java.util.List;
import java.util.Optional;

/// The commands that list rooms, and manage a room's settings, members and invite codes.
record RoomCommands(
    UserInterface ui,
    Requests requests,
    KnownNames names,
    Conversations conversations,
    NameLookups nameLookups,
    Questions questions) {
  void rooms(String rest) {
    Listing.rooms(pattern(rest, '#'))
        .print(ui, requests, page -> TextTable.rooms(names.learn(page)));
  }

  void members(String rest) {
    String in = conversations.roomOr(rest);
    conversations.get(in).members.clear();
    Listing.members(in)
        .print(ui, requests, page -> TextTable.members(conversations.learn(in, page)));
  }

  void topic(String room, String text) {
    String in = conversations.roomOr(room);
    if (text.isEmpty()) {
      rooms(in);
    } else {
      requests.change(new ClientRequest.SetTopic(PLAIN, in, text), "Topic of " + in + " changed.");
    }
  }

  void rename(String newName) {
    String room = conversations.roomOr("");
    requests.change(
        new ClientRequest.RenameRoom(PLAIN, room, Arguments.room(newName)),
        "Renamed " + room + ".");
  }

  void setPrivate(boolean on) {
    String room = conversations.roomOr("");
    String done = on ? " is private: only invited users can join." : " is public: anyone can join.";
    Runnable set =
        () -> requests.change(new ClientRequest.SetPrivate(PLAIN, room, on), room + done);
    if (on || ui.isScript()) {
      set.run();
    } else {
      String question =
          "Make " + names.label(room) + " public? Anyone can then join and read its whole history.";
      questions.confirm(questions.line(), question, set);
    }
  }

  void code(String rest) {
    Words words = Words.of(rest);
    if (words.first().equals("end") && !words.rest().isEmpty()) {
      requests.change(
          new ClientRequest.SetInviteCode(
              PLAIN, words.rest(), conversations.roomOr(""), 0, InviteCode.DAYS_DEFAULT),
          "That invite code is no longer valid.");
      return;
    }
    long uses = rest.isEmpty() ? 1 : rest.matches("[0-9]{1,9}") ? Long.parseLong(rest) : 0;
    if (uses < 1 || uses > InviteCode.USES_MAX) {
      throw new BadLineException("USES must be 1 to " + InviteCode.USES_MAX + ".");
    }
    String in = conversations.roomOr("");
    String code = SpokenSecret.random();
    requests.change(
        new ClientRequest.SetInviteCode(PLAIN, code, in, uses, InviteCode.DAYS_DEFAULT),
        "Invite code for %s: %s\nIt works %s, for %d days: when signing up, or with /accept."
            .formatted(in, code, uses == 1 ? "once" : uses + " times", InviteCode.DAYS_DEFAULT));
  }

  void codes(String rest) {
    String in = conversations.roomOr(rest);
    String none = "There is no invite code for " + in + ". /code creates one.";
    Listing.codes(in)
        .print(ui, requests, page -> TextTable.codes(page, none, ui.dates()::dayAndTime));
  }

  void kick(String rest) {
    Words words = Words.of(rest);
    Words behind = Words.of(words.rest());
    String who = account(words.first());
    boolean named = NameSyntax.room(behind.first()).isPresent();
    String in = conversations.roomOr(named ? behind.first() : "");
    String reason = named ? behind.rest() : words.rest();
    ClientRequest.Kick kick =
        new ClientRequest.Kick(PLAIN, in, who, Optional.of(reason).filter(text -> !text.isEmpty()));
    String done = who + " was removed from " + in + ".";
    nameLookups.unlessAmbiguous(rest, true, () -> requests.change(kick, done), () -> {});
  }

  void bans(String rest) {
    String in = conversations.roomOr(rest);
    String none = "Nobody is banned from " + in + ".";
    Listing.bans(in)
        .print(ui, requests, page -> TextTable.bans(page, none, ui.dates()::dayAndTime));
  }

  void role(String name, String role) {
    String who = account(name);
    String in = conversations.roomOr("");
    requests.change(
        new ClientRequest.SetRole(PLAIN, in, who, role),
        who + " is now " + role + " of " + in + ".");
  }

  void invite(String name, String room) {
    changeMember(name, room, ClientRequest.Invite::new, "%s was invited to %s.");
  }

  void add(String name, String room) {
    changeMember(
        name,
        room,
        (header, in, who) -> new ClientRequest.AddMembers(header, in, List.of(who)),
        "%s is now a member of %s.");
  }

  void ban(String name, String room) {
    changeMember(
        name, room, ClientRequest.Ban::new, "%1$s is banned from %2$s. /unban %1$s lifts the ban.");
  }

  void unban(String name, String room) {
    changeMember(name, room, ClientRequest.Unban::new, "%s may join %s again.");
  }

  private interface MemberRequestFactory {
    ClientRequest.Write of(RequestHeader header, String room, String who);
  }

  /// Sends a request about an account in a room.
  ///
  /// @param done the confirmation, a format string that takes the account name and the room
  private void changeMember(String name, String room, MemberRequestFactory request, String done) {
    String who = account(name);
    String in = conversations.roomOr(room);
    requests.change(request.of(PLAIN, in, who), done.formatted(who, in));
  }
}
