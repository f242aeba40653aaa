namespace Barnabas.Broker.LogDirs;

/// <summary>What a node does with its directories. The voters are those to use until the metadata log names some.</summary>
internal abstract record StartDecision
{
    /// <summary>The metadata log has records, and the node continues with them.</summary>
    public sealed record Resume(IReadOnlyList<int> Voters) : StartDecision;

    /// <summary>The node begins a new cluster as its only voter.</summary>
    public sealed record Create(IReadOnlyList<int> Voters) : StartDecision;

    /// <summary>The node gets the metadata from a quorum that has other voters.</summary>
    public sealed record Join(IReadOnlyList<int> Voters) : StartDecision;

    /// <summary>Nothing can be decided, or written, until a name resolves.</summary>
    public sealed record Wait(string Reason) : StartDecision;

    public sealed record Refuse(string Reason) : StartDecision;
}
