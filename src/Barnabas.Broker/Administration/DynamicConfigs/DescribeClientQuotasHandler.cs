using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Control.Configs;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.DynamicConfigs;

/// <summary>
/// DescribeClientQuotas (KIP-546): lists the entities that match all components of a filter; a strict filter also excludes entities with further types. The versions
/// differ only in their encoding. Thread-safe.
/// </summary>
internal sealed class DescribeClientQuotasHandler(Func<MetadataImage> image) : ApiHandler<DescribeClientQuotasRequest, DescribeClientQuotasResponse>
{
    private const sbyte ExactName = 0;
    private const sbyte DefaultName = 1;
    private const sbyte AnyName = 2;

    private protected override DescribeClientQuotasResponse? Authorize(RequestContext context, DescribeClientQuotasRequest request) =>
        context.May(Right.DescribeClusterConfigs) ? null : Refuse(new(ErrorCode.ClusterAuthorizationFailed));

    protected override ValueTask<DescribeClientQuotasResponse?> AnswerAsync(RequestContext context, DescribeClientQuotasRequest request)
    {
        if (Check(request.Components) is { IsFailure: true } error)
        {
            return new(Refuse(error));
        }

        // A search through all entities may take too long for the thread that serves the connections.
        ClientQuotasImage all = image().ClientQuotas;
        return Narrow(all, request) is { } few
            ? new(Describe(few, request))
            : new(context.Offload<DescribeClientQuotasResponse?>(
                () => Describe(all.Entities.Select(static entry => new EntityQuotas(entry.Key, entry.Value)), request)));
    }

    /// <summary>The few entities that the filter can match, or null if it may match any.</summary>
    private static IEnumerable<EntityQuotas>? Narrow(ClientQuotasImage all, DescribeClientQuotasRequest request)
    {
        var named = request.Components.FindAll(static asked => asked.MatchType != AnyName);
        if (named.Count == request.Components.Count && (request.Strict || named is [{ EntityType: ClientQuotaControl.Ip }] or [_, _]))
        {
            var entity = new ClientQuotaEntity(named.Select(static asked => KeyValuePair.Create(asked.EntityType, asked.Match)));
            return all.Entities.TryGetValue(entity, out var values) ? [new EntityQuotas(entity, values)] : [];
        }

        return named.Find(static asked => asked.EntityType == ClientQuotaControl.User) is { } user
            ? all.Index.Users.GetValueOrDefault(new QuotaSelector(IsSet: true, user.Match), []).Values
            : null;
    }

    private static DescribeClientQuotasResponse Describe(IEnumerable<EntityQuotas> candidates, DescribeClientQuotasRequest request)
    {
        List<DescribeClientQuotasResponse.EntryData> entries = [];
        foreach (var (entity, quotas) in candidates.Where(one => Matches(one.Entity, request)).OrderBy(static one => one.Entity))
        {
            entries.Add(new()
            {
                Entity = [.. entity.Parts.Select(static part => new DescribeClientQuotasResponse.EntityData { EntityType = part.Key, EntityName = part.Value })],
                Values = [.. quotas.Select(static quota => new DescribeClientQuotasResponse.ValueData { Key = quota.Key, Value = quota.Value })],
            });
        }

        return new DescribeClientQuotasResponse { Entries = entries };
    }

    private static bool Matches(ClientQuotaEntity entity, DescribeClientQuotasRequest request) =>
        (!request.Strict || entity.Parts.Length == request.Components.Count)
        && request.Components.TrueForAll(asked => entity.Parts.Any(part => part.Key == asked.EntityType && (asked.MatchType == AnyName || part.Value == asked.Match)));

    private static ApiError Check(List<DescribeClientQuotasRequest.ComponentData> components)
    {
        HashSet<string> types = [];
        foreach (var component in components)
        {
            if (component.EntityType.Length == 0 || !types.Add(component.EntityType))
            {
                return new(ErrorCode.InvalidRequest, "Each component of the filter needs an entity type of its own.");
            }

            if (component.EntityType is not (ClientQuotaControl.User or ClientQuotaControl.ClientId or ClientQuotaControl.Ip))
            {
                return new(ErrorCode.UnsupportedVersion, $"{component.EntityType} is not an entity type; these are user, client-id and ip.");
            }

            if (component is not ({ MatchType: ExactName, Match: not null } or { MatchType: DefaultName or AnyName, Match: null }))
            {
                return new(ErrorCode.InvalidRequest, "A component must match an exact name, which it gives, or else the default or any name.");
            }
        }

        return types.Count > 1 && types.Contains(ClientQuotaControl.Ip) ? new(ErrorCode.InvalidRequest, "An ip cannot be combined with a user or client-id.") : ApiError.None;
    }

    private static DescribeClientQuotasResponse Refuse(ApiError error) => new() { ErrorCode = error.Code, ErrorMessage = error.Message, Entries = null };
}
