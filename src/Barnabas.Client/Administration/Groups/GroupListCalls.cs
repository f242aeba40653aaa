using System.Collections.Immutable;
using Barnabas.Client.Administration.Calls;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Client.Clusters;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Administration.Groups;

/// <summary>Lists groups by asking every broker for those that it coordinates. Thread-safe.</summary>
internal sealed class GroupListCalls(CallRunner runner)
{
    private const short FirstWithStates = 4;
    private const short FirstWithTypes = 5;

    /// <summary>Lists groups of consumers and groups that only have committed offsets.</summary>
    public Task<ImmutableArray<GroupListing>> ListConsumersAsync(ListGroupsOptions options, CancellationToken cancellation) =>
        ListAsync(options with { ProtocolTypes = options.ProtocolTypes.IsEmpty ? ["consumer", ""] : options.ProtocolTypes }, cancellation);

    public async Task<ImmutableArray<GroupListing>> ListAsync(ListGroupsOptions options, CancellationToken cancellation)
    {
        var groups = await EveryBroker.ListAsync<ListGroupsResponse.ListedGroup>(runner, "listGroups", AskAsync, options, cancellation).ConfigureAwait(false);
        return
        [
            .. groups
                .Where(group => options.ProtocolTypes.IsEmpty || options.ProtocolTypes.Contains(group.ProtocolType))
                .Select(static group => new GroupListing(
                    group.GroupId,
                    group.ProtocolType,
                    group.GroupType.Length == 0 ? null : GroupNames.TypeOf(group.GroupType),
                    group.GroupState.Length == 0 ? null : GroupNames.StateOf(group.GroupState)))
                .DistinctBy(static group => group.GroupId)
                .OrderBy(static group => group.GroupId, StringComparer.Ordinal),
        ];

        async Task AskAsync(Ask<int, List<ListGroupsResponse.ListedGroup>> ask)
        {
            using var answer = await ask.SendAsync(ApiKey.ListGroups, version => RequestOf(options, version)).ConfigureAwait(false);
            ask.ThrowIf(answer.Response.ErrorCode);
            ask.Set(ask.Broker, answer.Response.Groups);
            foreach (var group in options.CachesCoordinators ? answer.Response.Groups : [])
            {
                runner.Cluster.RememberCoordinator(CoordinatorType.Group, group.GroupId, ask.Broker);
            }
        }
    }

    /// <summary>Leaves out the type filter for older brokers, which have classic groups only.</summary>
    private static ListGroupsRequest RequestOf(ListGroupsOptions options, short version)
    {
        bool isAllThereIs = version < FirstWithTypes && options.Types.Contains(GroupType.Classic);
        return new()
        {
            StatesFilter = version >= FirstWithStates || !options.States.IsEmpty ? [.. options.States.Select(static state => state.ToString())] : [],
            TypesFilter = isAllThereIs ? [] : [.. options.Types.Select(static type => type.ToString())],
        };
    }
}
