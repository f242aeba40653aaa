namespace Barnabas.Copier;

/// <summary>What to copy. The target topic's name is also the transactional id, the group and its static member, which a successor replaces without a wait.</summary>
internal sealed record CopyJob(string Bootstrap, string From, string To)
{
    public const int RecordsPerTransaction = 100;
    public const int RequestTimeoutMs = 10_000;
}
