namespace Barnabas.Raft.Formatting;

/// <summary>One of the voters that a new quorum starts with (KIP-853). Immutable.</summary>
/// <param name="Id">Its node id.</param>
/// <param name="DirectoryId">The id of its metadata directory.</param>
/// <param name="Listener">The name of the controller listener on which the other voters reach it.</param>
/// <param name="Host">The listener's host.</param>
/// <param name="Port">The listener's port.</param>
internal sealed record InitialVoter(int Id, Guid DirectoryId, string Listener, string Host, ushort Port);
