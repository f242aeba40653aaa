namespace Barnabas.Metadata.Znodes;

/// <summary>A znode as it was last read. Immutable.</summary>
/// <param name="Data">Its content.</param>
/// <param name="Version">How many times the content has been set.</param>
/// <param name="Created">The zxid of its creation.</param>
/// <param name="Modified">The zxid of its last change.</param>
/// <param name="Owner">The session that owns it; 0 if it is persistent.</param>
internal sealed record KnownZnode(byte[] Data, int Version, long Created, long Modified, long Owner);
