/// The files attached to messages, which are replicated outside the log. Start at [FileService].
/// `Uploads` receives files from clients, `FilePeers` talks to the other servers, and `FileKeeper`
/// keeps the directory consistent with the database.
///
/// A SEND is proposed only after a majority of the voters has its files on disk. Any two majorities
/// share a server, so an acknowledged file survives the same failures as an acknowledged message.
package holdfast.service.files;
