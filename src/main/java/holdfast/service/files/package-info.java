/// The files of messages, replicated beside the log. Start at [FileService]. `Uploads` receives
/// files from clients, `FilePeers` talks to the other servers, and `FileKeeper` makes the directory
/// match the database.
///
/// A SEND is proposed only after a majority of the voters has its files on disk. Any two majorities
/// share a server, so an acknowledged file survives what an acknowledged message survives.
package holdfast.service.files;
