using Barnabas.Broker.Background;
using Barnabas.Protocol.Errors;
using Barnabas.Threading;

namespace Barnabas.Broker.Schemas;

/// <summary>
/// Finds out whether the leader of <c>_schemas</c> has a successor that it has not heard of. Any successor comes from the in-sync replicas, and knows a newer
/// leader epoch before it takes a write. So if none of them knows one, the leader has every write that was acknowledged before they were asked. Thread-safe.
/// </summary>
internal sealed class LeadershipProof(RegistryPeers peers, ApacheBrokers apache, NodeTasks tasks)
{
    /// <summary>Returns null once <paramref name="needed"/> of the followers know no newer epoch, and otherwise the reason for doubt.</summary>
    public Task<string?> FindErrorAsync(Guid topicId, int leaderEpoch, IReadOnlyList<int> followers, int needed)
    {
        if (needed <= 0)
        {
            return Task.FromResult<string?>(null);
        }

        Completion<string?> outcome = new(tasks.Threads);
        int spare = followers.Count - needed;
        foreach (int follower in followers)
        {
            tasks.Start("probing the followers of the schema registry", () => CountAsync(follower));
        }

        return outcome.Task;

        async Task CountAsync(int follower)
        {
            string? error = await AskAsync(follower, topicId, leaderEpoch).ConfigureAwait(false);
            if (error is null ? Interlocked.Decrement(ref needed) == 0 : Interlocked.Decrement(ref spare) == -1)
            {
                outcome.Complete(error);
            }
        }
    }

    private async Task<string?> AskAsync(int follower, Guid topicId, int leaderEpoch)
    {
        RegistryQuery query = new(RegistryQueryKind.Probe, topicId, leaderEpoch);
        var reply = await peers.AskAsync(follower, query).ConfigureAwait(false);
        reply = reply.IsIgnored ? await apache.ProbeAsync(follower, query).ConfigureAwait(false) : reply;
        return reply.Error != ErrorCode.None ? $"the leader of {SchemasTopic.Name} may have been replaced, because {reply.Message}"
            : reply.Number < 0 ? $"broker {follower} has not opened its replica of {SchemasTopic.Name}"
            : reply.Number > leaderEpoch ? $"the leader of {SchemasTopic.Name} is changing"
            : null;
    }
}
