package holdfast.chat.model;

import com.fasterxml.jackson.annotation.JsonProperty;

/// The role of a member in a room, in ascending order of privilege.
public enum RoomRole {
  @JsonProperty("member")
  MEMBER,
  @JsonProperty("moderator")
  MODERATOR,
  @JsonProperty("owner")
  OWNER
}
