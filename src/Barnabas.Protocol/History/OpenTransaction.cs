namespace Barnabas.Protocol.History;

/// <summary>The transaction that begins at a partition's last stable offset. Null means unknown. Immutable.</summary>
internal sealed record OpenTransaction(long? ProducerId = null, string? Id = null, TimeSpan? Age = null)
{
    /// <summary>Such as "transaction till-1 for 12 minutes".</summary>
    public override string ToString()
    {
        string name = this switch
        {
            { Id: { } id } => $"transaction {HistoryText.Printable(id)}",
            { ProducerId: { } producer } => $"a transaction of producer {producer}",
            _ => "an open transaction",
        };
        return Age switch
        {
            null => name,
            { TotalHours: >= 2 } age => $"{name} for {(long)age.TotalHours} hours",
            { TotalMinutes: >= 2 } age => $"{name} for {(long)age.TotalMinutes} minutes",
            { TotalSeconds: >= 2 } age => $"{name} for {(long)age.TotalSeconds} seconds",
            _ => $"{name} for a moment",
        };
    }
}
