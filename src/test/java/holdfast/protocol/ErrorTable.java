package holdfast.protocol;

import holdfast.api.RequestTypes;
import holdfast.protocol.TestServers.ServerRole;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Lists every request with each error that docs/PROTOCOL.md allows for it. A row gives the request
/// type, the sender, the payload and the expected code. `EveryErrorTest` sends the rows to the
/// primary and to a backup, and `ProtocolDocumentTest` compares them with the document.
///
/// The rows assume these accounts and rooms:
/// - `alice` owns #open, the private room #secret, and #alone, which has no other member. `mona`
///   and `mike` are moderators of #open, and `bob` is a member. `carol` is in no room. #over is
///   closed.
/// - In #open, `alice` sent message 1, which has 20 different reactions. `bob` sent messages 2 and
///   3, and deleted 3. In #secret, `alice` sent message 1. In the direct conversation of the two,
///   she sent message 1 and he sent message 2.
/// - `grim` blocks `alice`. Before that, she sent him message 1 and he sent message 2. `gone` is a
///   deleted account, to which `alice` had sent message 1.
/// - `full` has 100 preferences. `roomy` is in 20 rooms, which is the limit in this test. `guessed`
///   has had five failed logins within a minute. `curious` has sent EXISTS 40 times in a row.
/// - An operator has disabled `idle`, and has reset the password of `lost`.
/// - An operator has issued the invite code `of-an-operator-of-all`, and `alice` has issued
///   `to-the-secret-room`.
/// - `alice` has used the `request_id` "used", and withdrawn "withdrawn". `nobody` is an
///   unauthenticated connection.
/// - `operator`, `patient` and `hurried` are authenticated as operators. `patient` waits until the
///   server `<spare>`, which receives no requests, is known to be down. `hurried` sends its request
///   concurrently with `operator`. Another operator has a backup in progress on both servers.
public final class ErrorTable {
  /// A request that must be rejected.
  ///
  /// @param extras top-level fields of the frame, in the format of `RawClient`
  /// @param only the role of the server to send it to, or empty for both roles
  public record Row(
      String type,
      String sender,
      String payload,
      String code,
      List<String> extras,
      Optional<ServerRole> only) {
    public Row {
      extras = List.copyOf(extras);
    }
  }

  private static final String ROWS =
      """
      HELLO | nobody | {'client':7} | BAD_REQUEST
      PING | nobody | [] | BAD_REQUEST
      HELP | nobody | [] | BAD_REQUEST
      QUIT | nobody | [] | BAD_REQUEST
      STATUS | nobody | [] | BAD_REQUEST
      ELECTIONS | nobody | [] | BAD_REQUEST

      EXISTS | nobody | {'username':'#x'} | BAD_REQUEST
      EXISTS | curious | {'username':'alice'} | RATE_LIMITED

      INVITATION | nobody | {'invite_code':7} | BAD_REQUEST
      INVITATION | nobody | {'invite_code':'no-such-code-ever'} | INVITE_CODE_NEEDED

      REGISTER | nobody | {'username':'new','password':'1234567'} | BAD_REQUEST
      REGISTER | nobody | {'username':'alice','password':'correct horse'} | USERNAME_TAKEN
      REGISTER | nobody | {'username':'gone','password':'correct horse'} | USERNAME_TAKEN
      REGISTER | nobody | {'username':'bob','password':'not his own'} | USERNAME_TAKEN | 'request_id':'signed-up'

      REGISTER | nobody | {'username':'new','password':'correct horse','invite_code':'short'} | BAD_REQUEST
      REGISTER | nobody | {'username':'new','password':'correct horse','invite_code':'no-such-code-ever'} | INVITE_CODE_NEEDED

      LOGIN | nobody | {'username':'bob'} | BAD_REQUEST
      LOGIN | nobody | {'username':'bob','password':'x','token':'x'} | BAD_REQUEST
      LOGIN | nobody | {'username':'bob','password':'x','cursor':'x'} | BAD_REQUEST
      LOGIN | nobody | {'username':'bob','password':'not his own'} | BAD_CREDENTIALS
      LOGIN | nobody | {'username':'gone','password':'correct horse'} | BAD_CREDENTIALS
      LOGIN | nobody | {'username':'no-such','password':'correct horse'} | BAD_CREDENTIALS
      LOGIN | nobody | {'token':'no such'} | BAD_CREDENTIALS
      LOGIN | nobody | {'ticket':'no such'} | BAD_CREDENTIALS
      LOGIN | nobody | {'token':'x','ticket':'x'} | BAD_REQUEST
      LOGIN | nobody | {'guest':true} | BAD_REQUEST
      LOGIN | nobody | {'username':'anna','password':'x','guest':true} | BAD_REQUEST
      LOGIN | nobody | {'username':'anna','guest':true} | FORBIDDEN
      LOGIN | nobody | {'username':'idle','password':'correct horse'} | FORBIDDEN
      LOGIN | nobody | {'username':'lost','password':'one-time password'} | PASSWORD_EXPIRED
      LOGIN | guessed | {'username':'guessed','password':'correct horse'} | RATE_LIMITED

      LOGOUT | alice | {'all':1} | BAD_REQUEST
      LOGOUT | alice | {'all':true} | BAD_REQUEST | 'request_id':'used'

      SET_PASSWORD | alice | {'old':'correct horse','new':'1234567'} | BAD_REQUEST
      SET_PASSWORD | alice | {'old':'correct horse','new':'battery staple'} | BAD_REQUEST | 'request_id':'used'
      SET_PASSWORD | nobody | {'old':'correct horse','new':'battery staple'} | NOT_LOGGED_IN
      SET_PASSWORD | nobody | {'username':'carol','old':'not her own','new':'battery staple'} | BAD_CREDENTIALS
      SET_PASSWORD | nobody | {'username':'no-such','old':'correct horse','new':'battery staple'} | BAD_CREDENTIALS
      SET_PASSWORD | carol | {'old':'not her own','new':'battery staple'} | BAD_CREDENTIALS
      SET_PASSWORD | guessed | {'old':'correct horse','new':'battery staple'} | RATE_LIMITED

      DELETE_ACCOUNT | alice | {} | BAD_REQUEST
      DELETE_ACCOUNT | alice | {'password':7} | BAD_REQUEST
      DELETE_ACCOUNT | alice | {'password':'correct horse'} | BAD_REQUEST | 'request_id':'used'
      DELETE_ACCOUNT | carol | {'password':'not her own'} | BAD_CREDENTIALS
      DELETE_ACCOUNT | guessed | {'password':'correct horse'} | RATE_LIMITED

      SET_PREFERENCE | alice | {'name':'No','value':'x'} | BAD_REQUEST
      SET_PREFERENCE | alice | {'name':'page','value':'9'} | BAD_REQUEST | 'request_id':'used'
      SET_PREFERENCE | alice | {'name':'ignore','add':'bob'} | BAD_REQUEST
      SET_PREFERENCE | alice | {'name':'ignore','value':'a b','add':'a b'} | BAD_REQUEST
      SET_PREFERENCE | alice | {'name':'ignore','value':'a','add':'a','remove':'b'} | BAD_REQUEST
      SET_PREFERENCE | full | {'name':'one-more','value':'x'} | LIMIT

      SET_PROFILE | alice | {} | BAD_REQUEST
      SET_PROFILE | alice | {'name':'Bob ＠bob'} | BAD_REQUEST
      SET_PROFILE | alice | {'face':'no picture'} | BAD_REQUEST
      SET_PROFILE | alice | {'name':'Alice'} | BAD_REQUEST | 'request_id':'used'

      BLOCK | alice | {'username':'@bob'} | BAD_REQUEST
      BLOCK | alice | {'username':'alice'} | BAD_REQUEST
      BLOCK | alice | {'username':'bob'} | BAD_REQUEST | 'request_id':'used'
      BLOCK | alice | {'username':'no-such'} | NO_SUCH_USER
      BLOCK | alice | {'username':'gone'} | NO_SUCH_USER

      UNBLOCK | grim | {} | BAD_REQUEST
      UNBLOCK | alice | {'username':'grim'} | BAD_REQUEST | 'request_id':'used'
      UNBLOCK | grim | {'username':'no-such'} | NO_SUCH_USER

      SEND | alice | {'to':'@bob','text':' '} | BAD_REQUEST
      SEND | alice | {'to':'@bob','text':'x'} | BAD_REQUEST | 'request_id':'used'
      SEND | alice | {'to':'@no-such','text':'x'} | NO_SUCH_USER
      SEND | alice | {'to':'@gone','text':'x'} | NO_SUCH_USER
      SEND | alice | {'to':'#no-such','text':'x'} | NO_SUCH_ROOM
      SEND | alice | {'to':'#over','text':'x'} | NO_SUCH_ROOM
      SEND | alice | {'to':'@bob','text':'x','reply_to':3} | NO_SUCH_MESSAGE
      SEND | alice | {'to':'#open','text':'x','reply_to':4} | NO_SUCH_MESSAGE
      SEND | carol | {'to':'#open','text':'x','reply_to':4} | NO_SUCH_MESSAGE
      SEND | alice | {'to':'@grim','text':'x','reply_to':3} | NO_SUCH_MESSAGE
      SEND | alice | {'to':'@gone','text':'x','reply_to':2} | NO_SUCH_MESSAGE
      SEND | carol | {'to':'#open','text':'x'} | NOT_A_MEMBER
      SEND | carol | {'to':'#secret','text':'x'} | NO_SUCH_ROOM
      SEND | carol | {'to':'#secret','text':'x','reply_to':2} | NO_SUCH_ROOM
      SEND | alice | {'to':'@grim','text':'x'} | BLOCKED
      SEND | alice | {'to':'@bob','text':'x','files':[{'file':'0123456789abcdef0123456789abcdef','name':'a'}]} | FILE_MISSING
      SEND | alice | {'to':'@bob','text':'x','files':[{'file':'0123456789abcdef0123456789abcdef','name':'../a'}]} | BAD_REQUEST
      SEND | alice | {'to':'@bob','text':'x','files':[{'file':'0123456789abcdef0123456789abcdef','name':'a','preview':'0123456789abcdef0123456789abcdef'}]} | BAD_REQUEST

      UPLOAD | alice | {'file':'../../holdfast.db','size':1} | BAD_REQUEST
      UPLOAD | alice | {'file':'0123456789abcdef0123456789abcdef','size':104857601} | BAD_REQUEST
      UPLOAD | alice | {'file':'0123456789abcdef0123456789abcdef','size':2,'data':'YWJj'} | BAD_REQUEST
      LINKS | alice | {'files':[]} | BAD_REQUEST

      EDIT | alice | {'conversation':'@bob','seq':0,'text':'x'} | BAD_REQUEST
      EDIT | alice | {'conversation':'@bob','seq':1,'text':'x'} | BAD_REQUEST | 'request_id':'used'
      EDIT | alice | {'conversation':'@no-such','seq':1,'text':'x'} | NO_SUCH_USER
      EDIT | alice | {'conversation':'@gone','seq':1,'text':'x'} | NO_SUCH_USER
      EDIT | alice | {'conversation':'#no-such','seq':1,'text':'x'} | NO_SUCH_ROOM
      EDIT | alice | {'conversation':'#over','seq':1,'text':'x'} | NO_SUCH_ROOM
      EDIT | alice | {'conversation':'@bob','seq':3,'text':'x'} | NO_SUCH_MESSAGE
      EDIT | bob | {'conversation':'#open','seq':3,'text':'x'} | NO_SUCH_MESSAGE
      EDIT | alice | {'conversation':'@gone','seq':2,'text':'x'} | NO_SUCH_MESSAGE
      EDIT | carol | {'conversation':'#open','seq':1,'text':'x'} | NOT_A_MEMBER
      EDIT | carol | {'conversation':'#secret','seq':2,'text':'x'} | NO_SUCH_ROOM
      EDIT | alice | {'conversation':'@grim','seq':1,'text':'x'} | BLOCKED
      EDIT | alice | {'conversation':'@grim','seq':2,'text':'x'} | BLOCKED
      EDIT | alice | {'conversation':'@bob','seq':2,'text':'x'} | FORBIDDEN
      EDIT | alice | {'conversation':'#open','seq':2,'text':'x'} | FORBIDDEN
      EDIT | alice | {'conversation':'@bob','seq':1,'text':'x','old_text':'never so'} | CONFLICT

      SEND | alice | {'to':'@bob','text':'x'} | WITHDRAWN | 'request_id':'withdrawn'
      WITHDRAW | alice | {} | BAD_REQUEST

      DELETE | alice | {'conversation':'@bob','seqs':[]} | BAD_REQUEST
      DELETE | alice | {'conversation':'@bob','seq':1,'for':'him'} | BAD_REQUEST
      DELETE | alice | {'conversation':'@bob','seq':1} | BAD_REQUEST | 'request_id':'used'
      DELETE | alice | {'conversation':'@no-such','seq':1} | NO_SUCH_USER
      DELETE | alice | {'conversation':'#no-such','seq':1} | NO_SUCH_ROOM
      DELETE | alice | {'conversation':'#over','seq':1} | NO_SUCH_ROOM
      DELETE | alice | {'conversation':'@bob','seqs':[1,3]} | NO_SUCH_MESSAGE
      DELETE | alice | {'conversation':'@bob','seq':3,'for':'me'} | NO_SUCH_MESSAGE
      DELETE | carol | {'conversation':'#open','seq':1} | NOT_A_MEMBER
      DELETE | carol | {'conversation':'#open','seq':1,'for':'me'} | NOT_A_MEMBER
      DELETE | carol | {'conversation':'#secret','seq':2} | NO_SUCH_ROOM
      DELETE | alice | {'conversation':'@bob','seqs':[1,2]} | FORBIDDEN
      DELETE | bob | {'conversation':'#open','seq':1} | FORBIDDEN

      REACT | alice | {'conversation':'@bob','seq':1,'emoji':'a b'} | BAD_REQUEST
      REACT | alice | {'conversation':'@bob','seq':2,'emoji':'+'} | BAD_REQUEST | 'request_id':'used'
      REACT | alice | {'conversation':'@no-such','seq':1,'emoji':'+'} | NO_SUCH_USER
      REACT | alice | {'conversation':'@gone','seq':1,'emoji':'+'} | NO_SUCH_USER
      REACT | alice | {'conversation':'#no-such','seq':1,'emoji':'+'} | NO_SUCH_ROOM
      REACT | alice | {'conversation':'#over','seq':1,'emoji':'+'} | NO_SUCH_ROOM
      REACT | alice | {'conversation':'@bob','seq':3,'emoji':'+'} | NO_SUCH_MESSAGE
      REACT | alice | {'conversation':'#open','seq':3,'emoji':'+'} | NO_SUCH_MESSAGE
      REACT | carol | {'conversation':'#open','seq':1,'emoji':'+'} | NOT_A_MEMBER
      REACT | carol | {'conversation':'#open','seq':1,'emoji':'+','remove':true} | NOT_A_MEMBER
      REACT | carol | {'conversation':'#secret','seq':2,'emoji':'+'} | NO_SUCH_ROOM
      REACT | alice | {'conversation':'@grim','seq':2,'emoji':'+'} | BLOCKED
      REACT | alice | {'conversation':'#open','seq':1,'emoji':'+'} | LIMIT

      TYPING | alice | {'conversation':'bob'} | BAD_REQUEST
      TYPING | alice | {'conversation':'@no-such'} | NO_SUCH_USER
      TYPING | alice | {'conversation':'#no-such'} | NO_SUCH_ROOM
      TYPING | alice | {'conversation':'#over'} | NO_SUCH_ROOM
      TYPING | carol | {'conversation':'#open'} | NOT_A_MEMBER

      MARK_READ | alice | {'conversation':'@bob','seq':-1} | BAD_REQUEST
      MARK_READ | alice | {'conversation':'@bob','seq':2} | BAD_REQUEST | 'request_id':'used'
      MARK_READ | alice | {'conversation':'@no-such','seq':1} | NO_SUCH_USER
      MARK_READ | alice | {'conversation':'#no-such','seq':1} | NO_SUCH_ROOM
      MARK_READ | alice | {'conversation':'#over','seq':1} | NO_SUCH_ROOM
      MARK_READ | carol | {'conversation':'#open','seq':1} | NOT_A_MEMBER
      MARK_READ | carol | {'conversation':'#secret','seq':9} | NO_SUCH_ROOM

      CREATE_ROOM | alice | {'room':'new'} | BAD_REQUEST
      CREATE_ROOM | alice | {'room':'#new'} | BAD_REQUEST | 'request_id':'used'
      CREATE_ROOM | carol | {'room':'#open'} | ROOM_EXISTS
      CREATE_ROOM | carol | {'room':'#secret'} | ROOM_EXISTS
      CREATE_ROOM | roomy | {'room':'#open'} | ROOM_EXISTS
      CREATE_ROOM | roomy | {'room':'#new'} | LIMIT

      JOIN_ROOM | alice | {'room':7} | BAD_REQUEST
      JOIN_ROOM | alice | {'room':'#room-0'} | BAD_REQUEST | 'request_id':'used'
      JOIN_ROOM | carol | {'room':'#no-such'} | NO_SUCH_ROOM
      JOIN_ROOM | carol | {'room':'#over'} | NO_SUCH_ROOM
      JOIN_ROOM | carol | {'room':'#secret'} | NO_SUCH_ROOM
      JOIN_ROOM | roomy | {'room':'#secret'} | NO_SUCH_ROOM
      JOIN_ROOM | roomy | {'room':'#open'} | LIMIT

      LEAVE_ROOM | alice | {} | BAD_REQUEST
      LEAVE_ROOM | alice | {'room':'#open'} | BAD_REQUEST | 'request_id':'used'
      LEAVE_ROOM | alice | {'room':'#no-such'} | NO_SUCH_ROOM
      LEAVE_ROOM | alice | {'room':'#over'} | NO_SUCH_ROOM
      LEAVE_ROOM | carol | {'room':'#open'} | NOT_A_MEMBER

      DELETE_ROOM | alice | {} | BAD_REQUEST
      DELETE_ROOM | alice | {'room':'#open'} | BAD_REQUEST | 'request_id':'used'
      DELETE_ROOM | alice | {'room':'#over'} | NO_SUCH_ROOM
      DELETE_ROOM | carol | {'room':'#open'} | NOT_A_MEMBER
      DELETE_ROOM | bob | {'room':'#open'} | FORBIDDEN

      INVITE | alice | {'room':'#open'} | BAD_REQUEST
      INVITE | alice | {'room':'#secret','username':'bob'} | BAD_REQUEST | 'request_id':'used'
      INVITE | alice | {'room':'#secret','username':'no-such'} | NO_SUCH_USER
      INVITE | alice | {'room':'#secret','username':'gone'} | NO_SUCH_USER
      INVITE | alice | {'room':'#no-such','username':'no-such'} | NO_SUCH_USER
      INVITE | alice | {'room':'#no-such','username':'bob'} | NO_SUCH_ROOM
      INVITE | alice | {'room':'#over','username':'bob'} | NO_SUCH_ROOM
      INVITE | carol | {'room':'#open','username':'bob'} | NOT_A_MEMBER
      INVITE | carol | {'room':'#secret','username':'carol'} | NO_SUCH_ROOM
      INVITE | bob | {'room':'#open','username':'carol'} | FORBIDDEN

      KICK | alice | {'username':'bob'} | BAD_REQUEST
      KICK | alice | {'room':'#open','username':'bob'} | BAD_REQUEST | 'request_id':'used'
      KICK | alice | {'room':'#open','username':'no-such'} | NO_SUCH_USER
      KICK | alice | {'room':'#open','username':'gone'} | NO_SUCH_USER
      KICK | alice | {'room':'#no-such','username':'bob'} | NO_SUCH_ROOM
      KICK | alice | {'room':'#over','username':'bob'} | NO_SUCH_ROOM
      KICK | carol | {'room':'#open','username':'bob'} | NOT_A_MEMBER
      KICK | alice | {'room':'#open','username':'carol'} | NOT_A_MEMBER
      KICK | bob | {'room':'#open','username':'mona'} | FORBIDDEN
      KICK | mona | {'room':'#open','username':'mike'} | FORBIDDEN
      KICK | mona | {'room':'#open','username':'alice'} | FORBIDDEN
      KICK | mona | {'room':'#open','username':'mona'} | FORBIDDEN
      KICK | alice | {'room':'#open','username':'alice'} | FORBIDDEN

      BAN | alice | {'username':'bob'} | BAD_REQUEST
      BAN | alice | {'room':'#open','username':'bob'} | BAD_REQUEST | 'request_id':'used'
      BAN | alice | {'room':'#open','username':'no-such'} | NO_SUCH_USER
      BAN | alice | {'room':'#open','username':'gone'} | NO_SUCH_USER
      BAN | alice | {'room':'#no-such','username':'bob'} | NO_SUCH_ROOM
      BAN | alice | {'room':'#over','username':'bob'} | NO_SUCH_ROOM
      BAN | carol | {'room':'#open','username':'bob'} | NOT_A_MEMBER
      BAN | bob | {'room':'#open','username':'carol'} | FORBIDDEN
      BAN | mona | {'room':'#open','username':'mike'} | FORBIDDEN
      BAN | alice | {'room':'#open','username':'alice'} | FORBIDDEN

      UNBAN | alice | {'username':'bob'} | BAD_REQUEST
      UNBAN | alice | {'room':'#open','username':'bob'} | BAD_REQUEST | 'request_id':'used'
      UNBAN | alice | {'room':'#open','username':'no-such'} | NO_SUCH_USER
      UNBAN | alice | {'room':'#no-such','username':'bob'} | NO_SUCH_ROOM
      UNBAN | carol | {'room':'#open','username':'bob'} | NOT_A_MEMBER
      UNBAN | bob | {'room':'#open','username':'carol'} | FORBIDDEN

      BANS | alice | {'room':'open'} | BAD_REQUEST
      BANS | alice | {'room':'#no-such'} | NO_SUCH_ROOM
      BANS | carol | {'room':'#open'} | NOT_A_MEMBER
      BANS | bob | {'room':'#open'} | FORBIDDEN
      INVITE_CODES | alice | {'room':'open'} | BAD_REQUEST
      INVITE_CODES | alice | {'room':'#open','after':'to-the-secret-room'} | BAD_REQUEST
      INVITE_CODES | alice | {'room':'#no-such'} | NO_SUCH_ROOM
      INVITE_CODES | carol | {'room':'#open'} | NOT_A_MEMBER
      INVITE_CODES | mona | {'room':'#open'} | FORBIDDEN

      SET_ROLE | alice | {'room':'#open','username':'bob','role':'king'} | BAD_REQUEST
      SET_ROLE | alice | {'room':'#open','username':'bob','role':'owner'} | BAD_REQUEST | 'request_id':'used'
      SET_ROLE | alice | {'room':'#open','username':'no-such','role':'owner'} | NO_SUCH_USER
      SET_ROLE | alice | {'room':'#open','username':'gone','role':'owner'} | NO_SUCH_USER
      SET_ROLE | alice | {'room':'#no-such','username':'bob','role':'owner'} | NO_SUCH_ROOM
      SET_ROLE | alice | {'room':'#over','username':'bob','role':'owner'} | NO_SUCH_ROOM
      SET_ROLE | carol | {'room':'#open','username':'bob','role':'owner'} | NOT_A_MEMBER
      SET_ROLE | alice | {'room':'#open','username':'carol','role':'owner'} | NOT_A_MEMBER
      SET_ROLE | bob | {'room':'#open','username':'bob','role':'owner'} | FORBIDDEN
      SET_ROLE | mona | {'room':'#open','username':'bob','role':'moderator'} | FORBIDDEN
      SET_ROLE | alice | {'room':'#alone','username':'alice','role':'member'} | FORBIDDEN

      SET_TOPIC | alice | {'room':'#open'} | BAD_REQUEST
      SET_TOPIC | alice | {'room':'#open','topic':'x'} | BAD_REQUEST | 'request_id':'used'
      SET_TOPIC | alice | {'room':'#no-such','topic':'x'} | NO_SUCH_ROOM
      SET_TOPIC | alice | {'room':'#over','topic':'x'} | NO_SUCH_ROOM
      SET_TOPIC | carol | {'room':'#open','topic':'x'} | NOT_A_MEMBER
      SET_TOPIC | bob | {'room':'#open','topic':'x'} | FORBIDDEN

      SET_ROOM | alice | {'room':'#open'} | BAD_REQUEST
      SET_ROOM | alice | {'room':'#open','posting':'kings'} | BAD_REQUEST
      SET_ROOM | alice | {'room':'#over','title':'x'} | NO_SUCH_ROOM
      SET_ROOM | carol | {'room':'#open','title':'x'} | NOT_A_MEMBER
      SET_ROOM | mona | {'room':'#open','title':'x'} | FORBIDDEN
      CREATE_GROUP | alice | {'room':'#new','title':'x','usernames':[]} | BAD_REQUEST
      CREATE_GROUP | alice | {'room':'#new','title':'x','usernames':['bob','gone']} | NO_SUCH_USER
      CREATE_GROUP | alice | {'room':'#open','title':'x','usernames':['bob']} | ROOM_EXISTS
      CREATE_GROUP | alice | {'room':'#new','title':'x','usernames':['bob','grim']} | BLOCKED
      CREATE_GROUP | alice | {'room':'#new','title':'x','usernames':['bob','roomy']} | LIMIT
      ADD_MEMBERS | alice | {'room':'#open','usernames':[]} | BAD_REQUEST
      ADD_MEMBERS | alice | {'room':'#open','usernames':['carol','gone']} | NO_SUCH_USER
      ADD_MEMBERS | alice | {'room':'#over','usernames':['carol']} | NO_SUCH_ROOM
      ADD_MEMBERS | carol | {'room':'#open','usernames':['carol']} | NOT_A_MEMBER
      ADD_MEMBERS | mona | {'room':'#open','usernames':['carol']} | FORBIDDEN
      ADD_MEMBERS | alice | {'room':'#open','usernames':['carol','grim']} | BLOCKED
      ADD_MEMBERS | alice | {'room':'#open','usernames':['carol','roomy']} | LIMIT
      RENAME_ROOM | alice | {'room':'#open','name':'no room'} | BAD_REQUEST
      RENAME_ROOM | alice | {'room':'#no-such','name':'#other'} | NO_SUCH_ROOM
      RENAME_ROOM | carol | {'room':'#open','name':'#other'} | NOT_A_MEMBER
      RENAME_ROOM | mona | {'room':'#open','name':'#other'} | FORBIDDEN
      RENAME_ROOM | alice | {'room':'#open','name':'#secret'} | ROOM_EXISTS
      SET_PRIVATE | alice | {'room':'#open'} | BAD_REQUEST
      SET_PRIVATE | alice | {'room':'#open','private':true} | BAD_REQUEST | 'request_id':'used'
      SET_PRIVATE | alice | {'room':'#no-such','private':true} | NO_SUCH_ROOM
      SET_PRIVATE | alice | {'room':'#over','private':true} | NO_SUCH_ROOM
      SET_PRIVATE | carol | {'room':'#open','private':true} | NOT_A_MEMBER
      SET_PRIVATE | mona | {'room':'#open','private':true} | FORBIDDEN

      CREATE_WEBHOOK | alice | {'room':'#open','secret':'short','name':'ci'} | BAD_REQUEST
      CREATE_WEBHOOK | alice | {'room':'#over','secret':'0123456789abcdef0123456789abcdef','name':'ci'} | NO_SUCH_ROOM
      CREATE_WEBHOOK | carol | {'room':'#open','secret':'0123456789abcdef0123456789abcdef','name':'ci'} | NOT_A_MEMBER
      CREATE_WEBHOOK | mona | {'room':'#open','secret':'0123456789abcdef0123456789abcdef','name':'ci'} | FORBIDDEN
      END_WEBHOOK | alice | {'room':'#open','webhook':'ci'} | BAD_REQUEST
      END_WEBHOOK | alice | {'room':'#over','webhook':'00ff00ff00ff00ff'} | NO_SUCH_ROOM
      END_WEBHOOK | carol | {'room':'#open','webhook':'00ff00ff00ff00ff'} | NOT_A_MEMBER
      END_WEBHOOK | mona | {'room':'#open','webhook':'00ff00ff00ff00ff'} | FORBIDDEN
      WEBHOOKS | alice | {} | BAD_REQUEST
      WEBHOOKS | carol | {'room':'#secret'} | NO_SUCH_ROOM
      WEBHOOKS | carol | {'room':'#open'} | NOT_A_MEMBER
      WEBHOOKS | mona | {'room':'#open'} | FORBIDDEN
      POST_WEBHOOK | nobody | {'secret':'0123456789abcdef0123456789abcdef','text':''} | BAD_REQUEST
      POST_WEBHOOK | nobody | {'secret':'0123456789abcdef0123456789abcdef','text':'x'} | BAD_CREDENTIALS

      PIN | alice | {'room':'#open'} | BAD_REQUEST
      PIN | alice | {'room':'#open','seq':1} | BAD_REQUEST | 'request_id':'used'
      PIN | alice | {'room':'#no-such','seq':1} | NO_SUCH_ROOM
      PIN | alice | {'room':'#over','seq':1} | NO_SUCH_ROOM
      PIN | alice | {'room':'#open','seq':3} | NO_SUCH_MESSAGE
      PIN | carol | {'room':'#open','seq':1} | NOT_A_MEMBER
      PIN | bob | {'room':'#open','seq':1} | FORBIDDEN

      UNPIN | alice | {'room':'#open'} | BAD_REQUEST
      UNPIN | alice | {'room':'#open','seq':1} | BAD_REQUEST | 'request_id':'used'
      UNPIN | alice | {'room':'#no-such','seq':1} | NO_SUCH_ROOM
      UNPIN | alice | {'room':'#over','seq':1} | NO_SUCH_ROOM
      UNPIN | alice | {'room':'#open','seq':3} | NO_SUCH_MESSAGE
      UNPIN | carol | {'room':'#open','seq':1} | NOT_A_MEMBER
      UNPIN | bob | {'room':'#open','seq':1} | FORBIDDEN

      SAVE | alice | {'conversation':'#open'} | BAD_REQUEST
      SAVE | alice | {'conversation':'#open','seq':1} | BAD_REQUEST | 'request_id':'used'
      SAVE | alice | {'conversation':'@no-such','seq':1} | NO_SUCH_USER
      SAVE | alice | {'conversation':'#no-such','seq':1} | NO_SUCH_ROOM
      SAVE | alice | {'conversation':'#open','seq':3} | NO_SUCH_MESSAGE
      SAVE | carol | {'conversation':'#open','seq':1} | NOT_A_MEMBER

      MARK_SEEN | alice | {'conversation':'#open','seqs':[0]} | BAD_REQUEST
      MARK_SEEN | alice | {'conversation':'@no-such','seqs':[1]} | NO_SUCH_USER
      MARK_SEEN | carol | {'conversation':'#secret','seqs':[9]} | NO_SUCH_ROOM
      MARK_SEEN | alice | {'conversation':'#open','seqs':[9]} | NO_SUCH_MESSAGE
      MARK_SEEN | carol | {'conversation':'#open','seqs':[1]} | NOT_A_MEMBER
      MARK_SEEN | alice | {'conversation':'#open','seqs':[1]} | BAD_REQUEST | 'request_id':'used'
      MUTE_THREAD | alice | {'conversation':'#open','seq':0} | BAD_REQUEST
      MUTE_THREAD | alice | {'conversation':'@no-such','seq':1} | NO_SUCH_USER
      MUTE_THREAD | carol | {'conversation':'#secret','seq':9} | NO_SUCH_ROOM
      MUTE_THREAD | alice | {'conversation':'#open','seq':9} | NO_SUCH_MESSAGE
      MUTE_THREAD | carol | {'conversation':'#open','seq':1} | NOT_A_MEMBER
      MUTE_THREAD | alice | {'conversation':'#open','seq':1} | BAD_REQUEST | 'request_id':'used'
      REPLIES | alice | {'conversation':'#open','seq':0} | BAD_REQUEST
      REPLIES | alice | {'conversation':'@no-such','seq':1} | NO_SUCH_USER
      REPLIES | carol | {'conversation':'#secret','seq':9} | NO_SUCH_ROOM
      REPLIES | alice | {'conversation':'#open','seq':9} | NO_SUCH_MESSAGE
      REPLIES | carol | {'conversation':'#open','seq':1} | NOT_A_MEMBER
      UNREACHED | alice | {'conversation':'#open','seq':0} | BAD_REQUEST
      UNREACHED | alice | {'conversation':'@no-such','seq':1} | NO_SUCH_USER
      UNREACHED | carol | {'conversation':'#secret','seq':9} | NO_SUCH_ROOM
      UNREACHED | alice | {'conversation':'#open','seq':9} | NO_SUCH_MESSAGE
      UNREACHED | carol | {'conversation':'#open','seq':1} | NOT_A_MEMBER
      UNREACHED | bob | {'conversation':'#open','seq':1} | FORBIDDEN
      SEND | alice | {'to':'#open','text':'x','broadcast':true} | BAD_REQUEST
      MENTIONS | alice | {'before':'yesterday'} | BAD_REQUEST
      SAVED | alice | {'before':'yesterday'} | BAD_REQUEST

      PINS | alice | {'room':'open'} | BAD_REQUEST
      PINS | alice | {'room':'#no-such'} | NO_SUCH_ROOM
      PINS | alice | {'room':'#over'} | NO_SUCH_ROOM
      PINS | carol | {'room':'#open'} | NOT_A_MEMBER

      SET_INVITE_CODE | alice | {'invite_code':'short','room':'#open'} | BAD_REQUEST
      SET_INVITE_CODE | alice | {'invite_code':'bo-bo-bo-bo-bo-bo','room':'#open','uses':1001} | BAD_REQUEST
      SET_INVITE_CODE | alice | {'invite_code':'of-an-operator-of-all','room':'#open'} | BAD_REQUEST
      SET_INVITE_CODE | alice | {'invite_code':'id-00000000000000ff','room':'#open','uses':0} | BAD_REQUEST
      SET_INVITE_CODE | alice | {'invite_code':'bo-bo-bo-bo-bo-bo','room':'#open'} | BAD_REQUEST | 'request_id':'used'
      SET_INVITE_CODE | alice | {'invite_code':'bo-bo-bo-bo-bo-bo','room':'#no-such'} | NO_SUCH_ROOM
      SET_INVITE_CODE | alice | {'invite_code':'bo-bo-bo-bo-bo-bo','room':'#over'} | NO_SUCH_ROOM
      SET_INVITE_CODE | carol | {'invite_code':'bo-bo-bo-bo-bo-bo','room':'#open'} | NOT_A_MEMBER
      SET_INVITE_CODE | mona | {'invite_code':'bo-bo-bo-bo-bo-bo','room':'#open'} | FORBIDDEN

      USE_INVITE_CODE | carol | {'invite_code':7} | BAD_REQUEST
      USE_INVITE_CODE | carol | {'invite_code':'of-an-operator-of-all'} | BAD_REQUEST
      USE_INVITE_CODE | carol | {'invite_code':'no-such-code-ever'} | INVITE_CODE_NEEDED
      USE_INVITE_CODE | roomy | {'invite_code':'to-the-secret-room'} | LIMIT

      USERS | alice | {'limit':201} | BAD_REQUEST
      PREFERENCES | alice | [] | BAD_REQUEST
      PROFILES | alice | {'usernames':[]} | BAD_REQUEST

      PUSH | alice | [] | BAD_REQUEST

      SET_PUSH | alice | {'endpoint':'https://web.push.apple.com/a'} | BAD_REQUEST
      SET_PUSH | alice | {'endpoint':'https://web.push.apple.com/a','p256dh':'AA','auth':'AA'} | BAD_REQUEST
      SET_PUSH | alice | {'endpoint':'https://127.0.0.1/a','p256dh':'AA','auth':'AA'} | FORBIDDEN

      SESSIONS | alice | [] | BAD_REQUEST

      QR_CODE | alice | {'text':''} | BAD_REQUEST
      TICKET | alice | {} | BAD_REQUEST
      TICKET | alice | {'password':'not it'} | BAD_CREDENTIALS

      SSO_URL | nobody | {'state':'s','verifier':'short','redirect_uri':'https://a/'} | BAD_REQUEST
      SSO_URL | nobody | {'state':'s','verifier':'0123456789012345678901234567890123456789012','redirect_uri':'https://a/'} | FORBIDDEN
      SSO_TOKEN | nobody | {'code':'c','verifier':'short','redirect_uri':'https://a/'} | BAD_REQUEST
      SSO_TOKEN | nobody | {'code':'c','verifier':'0123456789012345678901234567890123456789012','redirect_uri':'https://a/'} | FORBIDDEN
      APP_PASSWORD | alice | [] | BAD_REQUEST
      APP_PASSWORD | alice | {} | FORBIDDEN

      END_SESSION | alice | {} | BAD_REQUEST
      END_SESSION | alice | {'session':7} | BAD_REQUEST

      CONVERSATIONS | alice | {'after':'bob'} | BAD_REQUEST
      CONVERSATIONS | alice | {'after':'@no-such'} | NO_SUCH_USER

      HISTORY | alice | {'conversation':'@bob','before':2,'after':1} | BAD_REQUEST
      HISTORY | alice | {'conversation':'@no-such'} | NO_SUCH_USER
      HISTORY | alice | {'conversation':'#no-such'} | NO_SUCH_ROOM
      HISTORY | alice | {'conversation':'#over'} | NO_SUCH_ROOM
      HISTORY | carol | {'conversation':'#open'} | NOT_A_MEMBER
      HISTORY | carol | {'conversation':'#secret'} | NO_SUCH_ROOM

      SEARCH | alice | {'query':'?!'} | BAD_REQUEST
      SEARCH | alice | {'query':'x','before':'x'} | BAD_REQUEST
      SEARCH | alice | {'query':'x','conversation':'@no-such'} | NO_SUCH_USER
      SEARCH | alice | {'query':'x','conversation':'#no-such'} | NO_SUCH_ROOM
      SEARCH | alice | {'query':'x','conversation':'#over'} | NO_SUCH_ROOM
      SEARCH | carol | {'query':'x','conversation':'#open'} | NOT_A_MEMBER

      ROOMS | alice | {'pattern':'a b'} | BAD_REQUEST

      MEMBERS | alice | {'room':'@bob'} | BAD_REQUEST
      MEMBERS | alice | {'room':'#no-such'} | NO_SUCH_ROOM
      MEMBERS | alice | {'room':'#over'} | NO_SUCH_ROOM
      MEMBERS | carol | {'room':'#secret'} | NO_SUCH_ROOM

      SYNC | alice | {'cursor':'x'} | BAD_REQUEST

      ADMIN | nobody | {'proof':7} | BAD_REQUEST
      ADMIN | nobody | {'proof':'00'} | FORBIDDEN

      ADD_SERVER | alice | {'server_id':'5','host':'127.0.0.1','client_port':7,'peer_port':9} | FORBIDDEN
      ADD_SERVER | operator | {'server_id':'5','client_port':7,'peer_port':9} | BAD_REQUEST
      ADD_SERVER | operator | {'server_id':'5','host':'0.0.0.0','client_port':7,'peer_port':9} | BAD_REQUEST
      ADD_SERVER | operator | {'server_id':'2','host':'127.0.0.1','client_port':7,'peer_port':9} | BAD_REQUEST

      REMOVE_SERVER | alice | {'server_id':'2'} | FORBIDDEN
      REMOVE_SERVER | operator | {'server_id':2} | BAD_REQUEST
      REMOVE_SERVER | operator | {'server_id':'9'} | BAD_REQUEST

      MOVE_SERVER | alice | {'server_id':'2','host':'127.0.0.1','client_port':7,'peer_port':9} | FORBIDDEN
      MOVE_SERVER | operator | {'server_id':'2'} | BAD_REQUEST
      MOVE_SERVER | operator | {'server_id':'9','host':'127.0.0.1','client_port':7,'peer_port':9} | BAD_REQUEST

      REPLACE_SERVER | alice | {'server_id':'2','successor':'5','host':'::1','client_port':7,'peer_port':9} | FORBIDDEN
      REPLACE_SERVER | operator | {'server_id':'2','host':'::1','client_port':7,'peer_port':9} | BAD_REQUEST
      REPLACE_SERVER | operator | {'server_id':'9','successor':'8','host':'::1','client_port':7,'peer_port':9} | BAD_REQUEST

      RESET_PASSWORD | alice | {'username':'bob','password':'battery staple'} | FORBIDDEN
      RESET_PASSWORD | operator | {'username':'bob','password':'short'} | BAD_REQUEST
      RESET_PASSWORD | operator | {'username':'no-such','password':'battery staple'} | NO_SUCH_USER

      DISABLE_ACCOUNT | alice | {'username':'bob'} | FORBIDDEN
      DISABLE_ACCOUNT | operator | {'username':7} | BAD_REQUEST
      DISABLE_ACCOUNT | operator | {'username':'gone'} | NO_SUCH_USER

      ACCOUNT_SESSIONS | alice | {'username':'bob'} | FORBIDDEN
      ACCOUNT_SESSIONS | operator | {} | BAD_REQUEST
      ACCOUNT_SESSIONS | operator | {'username':'no-such'} | NO_SUCH_USER

      END_ACCOUNT_SESSION | alice | {'username':'bob','session':7} | FORBIDDEN
      END_ACCOUNT_SESSION | operator | {'username':'bob','session':7} | BAD_REQUEST
      END_ACCOUNT_SESSION | operator | {'username':'no-such','session':7} | NO_SUCH_USER

      ENABLE_ACCOUNT | alice | {'username':'bob'} | FORBIDDEN
      ENABLE_ACCOUNT | operator | {} | BAD_REQUEST
      ENABLE_ACCOUNT | operator | {'username':'no-such'} | NO_SUCH_USER

      CREATE_ADMINISTRATOR | alice | {'username':'new','password':'battery staple'} | FORBIDDEN
      CREATE_ADMINISTRATOR | operator | {'username':'new'} | BAD_REQUEST
      CREATE_ADMINISTRATOR | operator | {'username':'bob','password':'battery staple'} | USERNAME_TAKEN
      CREATE_ACCOUNT | alice | {'username':'new','password':'battery staple'} | FORBIDDEN
      CREATE_ACCOUNT | operator | {'username':'new'} | BAD_REQUEST
      CREATE_ACCOUNT | operator | {'username':'bob','password':'battery staple'} | USERNAME_TAKEN

      SET_REGISTRATION | alice | {'registration':'open'} | FORBIDDEN
      SET_REGISTRATION | operator | {'registration':'shut'} | BAD_REQUEST

      SET_SSO_REQUIRED | alice | {'required':false} | FORBIDDEN
      SET_SSO_REQUIRED | operator | {'required':true} | BAD_REQUEST
      SET_SSO_REQUIRED | operator | {} | BAD_REQUEST

      ISSUE_EXTERNAL_LINK | alice | {'invite_code':'kibomu-tasole-refina','rooms':['#open']} | FORBIDDEN
      ISSUE_EXTERNAL_LINK | operator | {'invite_code':'kibomu-tasole-refina','rooms':[]} | BAD_REQUEST
      ISSUE_EXTERNAL_LINK | operator | {'invite_code':'kibomu-tasole-refina','rooms':['#over']} | NO_SUCH_ROOM
      RENAME_ACCOUNT | alice | {'username':'bob','name':'robert'} | FORBIDDEN
      RENAME_ACCOUNT | operator | {'username':'bob'} | BAD_REQUEST
      RENAME_ACCOUNT | operator | {'username':'gone','name':'robert'} | NO_SUCH_USER
      RENAME_ACCOUNT | operator | {'username':'bob','name':'gone'} | USERNAME_TAKEN
      RENAME_ANY_ROOM | alice | {'room':'#open','name':'#other'} | FORBIDDEN
      RENAME_ANY_ROOM | operator | {'room':'#open'} | BAD_REQUEST
      RENAME_ANY_ROOM | operator | {'room':'#no-such','name':'#other'} | NO_SUCH_ROOM
      RENAME_ANY_ROOM | operator | {'room':'#open','name':'#secret'} | ROOM_EXISTS
      SET_EXTERNAL | alice | {'username':'bob'} | FORBIDDEN
      SET_EXTERNAL | operator | {} | BAD_REQUEST
      SET_EXTERNAL | operator | {'username':'no-such'} | NO_SUCH_USER
      SET_SSO_EXEMPT | alice | {'username':'alice'} | FORBIDDEN
      SET_SSO_EXEMPT | operator | {} | BAD_REQUEST
      SET_SSO_EXEMPT | operator | {'username':'no-such'} | NO_SUCH_USER

      SET_READ_ONLY | alice | {'read_only':true} | FORBIDDEN
      SET_READ_ONLY | operator | {'read_only':'yes'} | BAD_REQUEST

      ALL_INVITE_CODES | alice | {} | FORBIDDEN
      ALL_INVITE_CODES | operator | {'after':'x'} | BAD_REQUEST
      ISSUE_INVITE_CODE | alice | {'invite_code':'bo-bo-bo-bo-bo-bo'} | FORBIDDEN
      ISSUE_INVITE_CODE | operator | {'invite_code':'bo-bo-bo-bo-bo-bo','days':0} | BAD_REQUEST
      ISSUE_INVITE_CODE | operator | {'invite_code':'to-the-secret-room'} | BAD_REQUEST
      ISSUE_INVITE_CODE | operator | {'invite_code':'bo-bo-bo-bo-bo-bo','room':'#over'} | NO_SUCH_ROOM

      ACCOUNTS | alice | {} | FORBIDDEN
      ACCOUNTS | operator | {'limit':0} | BAD_REQUEST

      GIVE_ROOM | alice | {'room':'#over','username':'bob'} | FORBIDDEN
      GIVE_ROOM | operator | {'room':'#over'} | BAD_REQUEST
      GIVE_ROOM | operator | {'room':'#over','username':'bob'} | NO_SUCH_ROOM
      GIVE_ROOM | operator | {'room':'#secret','username':'no-such'} | NO_SUCH_USER

      RETENTION | alice | {} | FORBIDDEN
      RETENTION | operator | {'days':6} | BAD_REQUEST
      SET_RETENTION | alice | {'days':7} | FORBIDDEN
      SET_RETENTION | operator | {'days':6} | BAD_REQUEST
      SET_RETENTION | operator | {} | BAD_REQUEST
      SET_HOLD | alice | {'room':'#open'} | FORBIDDEN
      SET_HOLD | operator | {} | BAD_REQUEST
      SET_HOLD | operator | {'room':'#over'} | NO_SUCH_ROOM

      PREVIEW_HAND_OVER | alice | {'username':'bob'} | FORBIDDEN
      PREVIEW_HAND_OVER | operator | {'username':'bob','successor':'bob'} | BAD_REQUEST
      PREVIEW_HAND_OVER | operator | {'username':'no-such'} | NO_SUCH_USER
      SET_BOT | alice | {'username':'bob'} | FORBIDDEN
      SET_BOT | operator | {'username':'bob','responsible':'alice','remove':true} | BAD_REQUEST
      SET_BOT | operator | {'username':'gone'} | NO_SUCH_USER
      ADD_ACCOUNTS | alice | {'room':'#open','everyone':true} | FORBIDDEN
      ADD_ACCOUNTS | operator | {'room':'#open'} | BAD_REQUEST
      ADD_ACCOUNTS | operator | {'room':'#open','usernames':['carol'],'everyone':true} | BAD_REQUEST
      ADD_ACCOUNTS | operator | {'room':'#open','usernames':['carol','no-such']} | NO_SUCH_USER
      ADD_ACCOUNTS | operator | {'room':'#over','everyone':true} | NO_SUCH_ROOM
      SET_DEFAULT_ROOM | alice | {'room':'#open'} | FORBIDDEN
      SET_DEFAULT_ROOM | operator | {} | BAD_REQUEST
      SET_DEFAULT_ROOM | operator | {'room':'#over'} | NO_SUCH_ROOM
      ALL_ROOMS | alice | {} | FORBIDDEN
      ALL_ROOMS | operator | {'limit':0} | BAD_REQUEST
      REMOVE_ROOM | alice | {'room':'#open'} | FORBIDDEN
      REMOVE_ROOM | operator | {} | BAD_REQUEST
      REMOVE_ROOM | operator | {'room':'#over'} | NO_SUCH_ROOM
      REMOVE_ACCOUNT | alice | {'username':'bob'} | FORBIDDEN
      REMOVE_ACCOUNT | operator | {'username':'bob','rooms':['open']} | BAD_REQUEST
      REMOVE_ACCOUNT | operator | {'username':'no-such'} | NO_SUCH_USER
      REMOVE_MESSAGES | alice | {'username':'bob'} | FORBIDDEN
      REMOVE_MESSAGES | operator | {'username':'bob','after':'x'} | BAD_REQUEST
      REMOVE_MESSAGES | operator | {'username':'no-such'} | NO_SUCH_USER

      SET_ADMINISTRATOR | alice | {'username':'alice'} | FORBIDDEN
      SET_ADMINISTRATOR | operator | {} | BAD_REQUEST
      SET_ADMINISTRATOR | operator | {'username':'gone'} | NO_SUCH_USER
      FILE_USAGE | operator | [] | BAD_REQUEST
      FILE_USAGE | alice | {} | FORBIDDEN
      STORED_FILES | alice | {} | FORBIDDEN
      STORED_FILES | operator | {'file':'x'} | BAD_REQUEST
      STORED_FILES | operator | {'username':'no-such'} | NO_SUCH_USER
      REMOVE_FILES | alice | {'files':['0123456789abcdef0123456789abcdef']} | FORBIDDEN
      REMOVE_FILES | operator | {'files':[]} | BAD_REQUEST
      ADMIN_ACTIONS | alice | {} | FORBIDDEN
      ADMIN_ACTIONS | operator | {'limit':0} | BAD_REQUEST
      ANNOUNCE | alice | {'text':'x'} | FORBIDDEN
      ANNOUNCE | operator | {'text':' '} | BAD_REQUEST

      EXPORT_ACCOUNT | alice | {'username':'bob'} | FORBIDDEN
      EXPORT_ACCOUNT | operator | {'username':'bob','after':'x'} | BAD_REQUEST
      EXPORT_ACCOUNT | operator | {'username':'no-such'} | NO_SUCH_USER

      TRANSFER_PRIMARY | alice | {'server_id':'2'} | FORBIDDEN
      TRANSFER_PRIMARY | operator | {'server_id':'two'} | BAD_REQUEST
      TRANSFER_PRIMARY | operator | {'server_id':'9'} | BAD_REQUEST | PRIMARY
      TRANSFER_PRIMARY | operator | {'server_id':'9'} | NO_PRIMARY | BACKUP
      TRANSFER_PRIMARY | patient | {'server_id':'<spare>'} | BEHIND | PRIMARY

      BACKUP_DATABASE | alice | {} | FORBIDDEN
      BACKUP_DATABASE | operator | {'after':-1} | BAD_REQUEST
      BACKUP_DATABASE | operator | {'after':'x'} | BAD_REQUEST
      BACKUP_DATABASE | operator | {} | BUSY

      BACKUP_FILE | alice | {'key':'0123456789abcdef0123456789abcdef-2-9-0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef'} | FORBIDDEN
      BACKUP_FILE | operator | {'key':'../holdfast.db'} | BAD_REQUEST

      CHECK | alice | {} | FORBIDDEN
      CHECK | operator | {'log_index':'1'} | BAD_REQUEST
      CHECK | operator | {'log_index':9007199254740991} | BEHIND
      CHECK | hurried | {} | BUSY

      FOUND_CLUSTER | alice | {} | FORBIDDEN
      FOUND_CLUSTER | operator | {} | BAD_REQUEST

      IMPORT_STATUS | operator | {} | BAD_REQUEST
      IMPORT_LOOKUP | operator | {} | BAD_REQUEST
      IMPORT_ACCOUNT | operator | {} | BAD_REQUEST
      IMPORT_ROOM | operator | {} | BAD_REQUEST
      IMPORT_DIRECT | operator | {} | BAD_REQUEST
      IMPORT_FILE | operator | {} | BAD_REQUEST
      IMPORT_MESSAGES | operator | {} | BAD_REQUEST
      IMPORT_MEMBERS | operator | {} | BAD_REQUEST
      IMPORT_TALLY | operator | {} | BAD_REQUEST
      END_IMPORT | operator | {} | BAD_REQUEST
      ISSUE_CLAIM | operator | {} | BAD_REQUEST
      IMPORT_STATUS | alice | {'source':1} | FORBIDDEN
      IMPORT_TALLY | operator | {'item':1,'last':1} | NO_SUCH_ROOM
      IMPORT_DIRECT | operator | {'source':1,'item':1,'first':'nosuch','second':'bob'} | NO_SUCH_USER

      ACCEPT_LOSS | alice | {} | FORBIDDEN
      ACCEPT_LOSS | operator | {} | BAD_REQUEST

      ORDER_CERTIFICATE | alice | {} | FORBIDDEN
      ORDER_CERTIFICATE | operator | {} | BAD_REQUEST

      READ_SLICE | alice | {'table':'message'} | FORBIDDEN
      READ_SLICE | operator | {'table':'sqlite_master'} | BAD_REQUEST
      READ_SLICE | operator | {'table':'message','from':'first'} | BAD_REQUEST
      READ_SLICE | operator | {'table':'message','log_index':9007199254740991} | BEHIND

      ACCEPT_DATABASE | alice | {'server_id':'1'} | FORBIDDEN
      ACCEPT_DATABASE | operator | {'server_id':'9'} | BAD_REQUEST

      SURVIVE | alice | {} | FORBIDDEN
      SURVIVE | operator | {} | BAD_REQUEST

      UNREPLAYABLE | alice | {} | FORBIDDEN
      UNREPLAYABLE | operator | {'after':-1} | BAD_REQUEST
      UNREPLAYABLE | operator | {'forget':'all'} | BAD_REQUEST
      """;

  private ErrorTable() {}

  /// Returns all rows, plus an unauthenticated row for every request that requires a login.
  public static List<Row> rows() {
    List<Row> rows = new ArrayList<>();
    ROWS.lines().filter(line -> !line.isBlank()).map(ErrorTable::row).forEach(rows::add);
    for (String type : RequestTypes.names()) {
      if (RequestTypes.needsLogin(type)) {
        rows.add(
            new Row(
                type,
                "nobody",
                "{'seq':0}",
                "NOT_LOGGED_IN",
                List.of("'ack':7"),
                Optional.empty()));
      }
    }
    return rows;
  }

  private static Row row(String line) {
    List<String> cells = List.of(line.split(" \\| ", -1));
    String last = cells.size() == 5 ? cells.get(4) : "";
    boolean isRole = !last.isEmpty() && !last.startsWith("'");
    return new Row(
        cells.get(0),
        cells.get(1),
        cells.get(2),
        cells.get(3),
        last.isEmpty() || isRole ? List.of() : List.of(last),
        isRole ? Optional.of(ServerRole.valueOf(last)) : Optional.empty());
  }
}
