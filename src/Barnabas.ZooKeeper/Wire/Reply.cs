namespace Barnabas.ZooKeeper.Wire;

/// <summary>
/// The outcome of an <see cref="Operation"/>, whose code decides which of the properties apply; <see cref="ReplyCodec"/> has the table. Immutable.
/// </summary>
/// <param name="Error">For a multi, the error of the part that failed.</param>
internal sealed record Reply(KeeperError Error = KeeperError.Ok)
{
    public static Reply Ok { get; } = new();

    public bool IsOk => Error == KeeperError.Ok;

    /// <summary>The last transaction that the server had applied.</summary>
    public long Zxid { get; init; }

    /// <summary>The path of a new znode.</summary>
    public string Path { get; init; } = "";

    public byte[]? Data { get; init; }

    public Stat Stat { get; init; }

    /// <summary>The names of children, or the paths of ephemeral znodes. The client sorts them.</summary>
    public IReadOnlyList<string> Children { get; init; } = [];

    public IReadOnlyList<Acl> Acls { get; init; } = [];

    public IReadOnlyList<Identity> Identities { get; init; } = [];

    /// <summary>The number of all descendants.</summary>
    public int Count { get; init; }

    /// <summary>
    /// One for each part of a multi, or none if it was not tried. If a part failed, those before it are <see cref="KeeperError.Ok"/> but undone, and those after
    /// it are <see cref="KeeperError.RuntimeInconsistency"/>.
    /// </summary>
    public IReadOnlyList<Reply> Parts { get; init; } = [];
}
