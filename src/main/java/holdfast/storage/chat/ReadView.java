package holdfast.storage.chat;

import holdfast.chat.OwnershipState;
import holdfast.chat.Visibility;
import holdfast.storage.index.IndexRows;
import holdfast.storage.sqlite.Sqlite;

/// The queries of one read transaction, by subject. Valid only during `Reads.run`.
public final class ReadView {
  private final Sqlite main;
  private final IndexRows index;

  public ReadView(Sqlite main, IndexRows index) {
    this.main = main;
    this.index = index;
  }

  public IndexRows index() {
    return index;
  }

  public ChatRows rows() {
    return new ChatRows(main);
  }

  public VerifiedMessages messages() {
    return new VerifiedMessages(main, index);
  }

  public ConversationReads conversations() {
    return new ConversationReads(main, index);
  }

  public ThreadReads threads() {
    return new ThreadReads(main, index);
  }

  public ListReads lists() {
    return new ListReads(main);
  }

  public Visibility visibility() {
    return new Visibility(new VisibilityReads(main, index));
  }

  public RoomReads rooms() {
    return new RoomReads(main, index);
  }

  public OwnershipState ownership() {
    return new OwnershipRows(main);
  }

  public JoiningRows joining() {
    return new JoiningRows(main);
  }

  public FileRows files() {
    return new FileRows(main);
  }

  public PushReads push() {
    return new PushReads(main);
  }

  public AdminReads admin() {
    return new AdminReads(main);
  }

  public AuthorReads authors() {
    return new AuthorReads(main);
  }

  public RetentionReads retention() {
    return new RetentionReads(main, index);
  }

  public ImportReads imports() {
    return new ImportReads(main, index);
  }

  public ExportReads exports() {
    return new ExportReads(main, index);
  }

  public MentionReads mentions(long account) {
    return new MentionReads(main, index, account);
  }

  public MissedEventsScan missedEvents(int rowsPerConversation) {
    return new MissedEventsScan(main, index, rowsPerConversation);
  }
}
