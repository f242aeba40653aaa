namespace Barnabas.Cli.Kubernetes;

internal enum StopStep
{
    Withdraw,
    Claim,
    Stop,
}

/// <summary>
/// Lets one pod stop at a time, although Kubernetes updates the two StatefulSets at once. A pod stops only if it has
/// published its claim and then seen no other. Of two claims, that of the higher id gives way. Pure.
/// </summary>
internal static class StopOrder
{
    /// <param name="id">This node.</param>
    /// <param name="hasClaimed">Whether its claim was public before it asked the others.</param>
    /// <param name="others">The other nodes that have a vote or replicas.</param>
    /// <param name="gapMs">How long they must have run. They take over this node's clients, which may cache old addresses.</param>
    public static StopStep Next(int id, bool hasClaimed, IReadOnlyCollection<PodStatus> others, long gapMs)
    {
        if (others.Any(other => other.ClaimsStop && other.Id < id))
        {
            return StopStep.Withdraw;
        }

        return hasClaimed && others.All(other => WhyAwaited(other, gapMs) is null) ? StopStep.Stop : StopStep.Claim;
    }

    public static string? WhyAwaited(PodStatus other, long gapMs) => other switch
    {
        { Error: { } error } => error,
        { ClaimsStop: true } => "it stops first",
        _ => other.UptimeMs < gapMs ? "it has just started" : null,
    };
}
