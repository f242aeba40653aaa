using System.Runtime.InteropServices;
using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Runtime;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Groups;

/// <summary>Splits a request for many groups by coordinator, and returns the results in the order of the groups. Stateless.</summary>
internal static class GroupsByPartition
{
    /// <summary>For requests that only name their groups.</summary>
    public static Task<List<TResult>> AskAsync<TResponse, TResult>(
        GroupCoordinator coordinator,
        RequestMemory? memory,
        IReadOnlyList<string> groupIds,
        Func<string, bool> isAllowed,
        Action<GroupShard, Decision, IReadOnlyList<string>, PendingReply<TResponse>> ask,
        Func<TResponse, IReadOnlyList<TResult>> resultsOf,
        Func<string, ErrorCode, TResult> refuse)
        where TResponse : class =>
        AskAsync(coordinator, memory, groupIds, static id => id, GroupSizes.OfDescription, isAllowed, ask, resultsOf, refuse);

    /// <param name="coordinator">The coordinators of this broker.</param>
    /// <param name="memory">Counts the results; null if they copy no state.</param>
    /// <param name="groups">The part of the request for each group. A group may occur twice.</param>
    /// <param name="idOf">Returns a group's id.</param>
    /// <param name="sizeOf">Estimates the bytes of a group's result.</param>
    /// <param name="isAllowed">Whether the client is authorized for a group. Other groups are not sent to the coordinators.</param>
    /// <param name="ask">Sends the request for some of the groups to their coordinator.</param>
    /// <param name="resultsOf">Returns the results in a response: one for each group, in the same order.</param>
    /// <param name="refuse">Creates the result of a group whose coordinator returned an error.</param>
    public static async Task<List<TResult>> AskAsync<TGroup, TResponse, TResult>(
        GroupCoordinator coordinator,
        RequestMemory? memory,
        IReadOnlyList<TGroup> groups,
        Func<TGroup, string> idOf,
        Func<GroupShard, TGroup, long> sizeOf,
        Func<TGroup, bool> isAllowed,
        Action<GroupShard, Decision, IReadOnlyList<TGroup>, PendingReply<TResponse>> ask,
        Func<TResponse, IReadOnlyList<TResult>> resultsOf,
        Func<TGroup, ErrorCode, TResult> refuse)
        where TResponse : class
    {
        var results = new TResult[groups.Count];
        Dictionary<int, List<int>> byPartition = [];
        for (int place = 0; place < groups.Count; place++)
        {
            if (isAllowed(groups[place]))
            {
                (CollectionsMarshal.GetValueRefOrAddDefault(byPartition, coordinator.PartitionOf(idOf(groups[place])), out _) ??= []).Add(place);
            }
            else
            {
                results[place] = refuse(groups[place], ErrorCode.GroupAuthorizationFailed);
            }
        }

        await Task.WhenAll(byPartition.Keys.Select(async partition =>
        {
            var places = byPartition[partition];
            var some = places.ConvertAll(place => groups[place]);
            var decide = GroupCoordinator.Copying<TResponse>(
                memory, shard => some.Sum(group => sizeOf(shard, group)), (shard, decision, reply) => ask(shard, decision, some, reply));
            var answer = await coordinator.AskAsync(partition, decide).ConfigureAwait(false);
            var given = answer.Response is { } response ? resultsOf(response) : null;
            for (int i = 0; i < places.Count; i++)
            {
                results[places[i]] = given is null ? refuse(some[i], answer.Error) : given[i];
            }
        })).ConfigureAwait(false);
        return [.. results];
    }
}
