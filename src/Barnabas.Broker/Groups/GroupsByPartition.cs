using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Groups;

/// <summary>Sends a request about many groups: once to each coordinator, with the results in the order of the groups. Stateless.</summary>
internal static class GroupsByPartition
{
    /// <param name="coordinator">The coordinators of this broker.</param>
    /// <param name="groupIds">The groups, which may contain duplicates.</param>
    /// <param name="isAllowed">Whether the client has the right to a group. Coordinators do not hear of the others.</param>
    /// <param name="ask">Sends the request for some of the groups to their coordinator.</param>
    /// <param name="resultsOf">Returns the results in a response: one for each group, in the same order.</param>
    /// <param name="refuse">Creates the result of a group whose coordinator returned an error.</param>
    public static async Task<List<TResult>> AskAsync<TResponse, TResult>(
        GroupCoordinator coordinator,
        IReadOnlyList<string> groupIds,
        Func<string, bool> isAllowed,
        Action<GroupShard, Decision, IReadOnlyList<string>, PendingReply<TResponse>> ask,
        Func<TResponse, IReadOnlyList<TResult>> resultsOf,
        Func<string, ErrorCode, TResult> refuse)
        where TResponse : class
    {
        var results = new TResult[groupIds.Count];
        var byVerdict = Enumerable.Range(0, groupIds.Count).ToLookup(index => isAllowed(groupIds[index]));
        foreach (int index in byVerdict[false])
        {
            results[index] = refuse(groupIds[index], ErrorCode.GroupAuthorizationFailed);
        }

        var byPartition = byVerdict[true].GroupBy(index => coordinator.PartitionOf(groupIds[index]));
        await Task.WhenAll(byPartition.Select(async indexes =>
        {
            int[] places = [.. indexes];
            string[] ids = Array.ConvertAll(places, place => groupIds[place]);
            var answer = await coordinator.AskAsync<TResponse>(indexes.Key, (shard, decision, reply) => ask(shard, decision, ids, reply)).ConfigureAwait(false);
            var given = answer.Response is { } response ? resultsOf(response) : null;
            for (int i = 0; i < places.Length; i++)
            {
                results[places[i]] = given is null ? refuse(ids[i], answer.Error) : given[i];
            }
        })).ConfigureAwait(false);
        return [.. results];
    }
}
