package holdfast.chat.model;

import com.fasterxml.jackson.annotation.JsonProperty;

/// The role of a member in a room, lowest first.
public enum RoomRole {
  @JsonProperty("member")
  MEMBER,
  @JsonProperty("moderator")
  MODERATOR,
  @JsonProperty("owner")
  OWNER
}
