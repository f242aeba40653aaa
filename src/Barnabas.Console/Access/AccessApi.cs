using System.Text.Json;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Errors;
using Barnabas.Metadata.Features;
using Barnabas.Protocol.Errors;
using Barnabas.WebConsole.Serving;
using AddressRange = Barnabas.Metadata.Security.AddressRange;

namespace Barnabas.WebConsole.Access;

/// <summary>The API calls of the ACL, SCRAM user and quota pages. Stateless.</summary>
internal static class AccessApi
{
    /// <summary>The name of the default user, client or address, as Kafka's tools print it.</summary>
    private const string DefaultName = "<default>";

    public static async Task<object> ListAclsAsync(ApiCall call)
    {
        try
        {
            var stored = await call.Admin.DescribeAclsAsync(new(), null, call.Aborted);
            bool matchesRanges = await AppliesRangesAsync(call, stored);
            var acls =
                from acl in stored
                let mistake = AclMistakes.Find(acl, matchesRanges)
                select new { acl.ResourceType, acl.ResourceName, acl.PatternType, acl.Principal, acl.Host, acl.Operation, acl.Permission, mistake };
            return new { hasAuthorizer = true, acls };
        }
        catch (KafkaException e) when (e.Code == ErrorCode.SecurityDisabled)
        {
            return new { hasAuthorizer = false, acls = Array.Empty<AclBinding>() };
        }
    }

    /// <summary>Adds one ACL or an array of them. Refuses all if one has a mistake, because the page would suggest that it is in effect.</summary>
    public static async Task AddAclAsync(ApiCall call)
    {
        var body = await call.ReadAsync<JsonElement>();
        JsonElement[] items = body.ValueKind == JsonValueKind.Array ? [.. body.EnumerateArray()] : [body];
        var acls = Array.ConvertAll(items, static item => item.Deserialize<AclBinding>(ApiCall.Json) ?? throw new Refusal("An ACL must not be null."));
        bool matchesRanges = await AppliesRangesAsync(call, acls);
        if (acls.Select(acl => AclMistakes.Find(acl, matchesRanges)).OfType<string>().FirstOrDefault() is { } mistake)
        {
            throw new Refusal(mistake);
        }

        foreach (var outcome in (await call.Admin.CreateAclsAsync(acls.Distinct(), null, call.Aborted)).Values)
        {
            outcome.EnsureSuccess();
        }
    }

    public static async Task RemoveAclAsync(ApiCall call)
    {
        var acl = await call.ReadAsync<AclBinding>();
        if (acl is { ResourceType: AclResourceType.Any } or { PatternType: AclPatternType.Any or AclPatternType.Match } or { Operation: AclOperation.Any } or { Permission: AclPermission.Any })
        {
            throw new Refusal("Name exactly one ACL, without Any or Match.");
        }

        var filter = new AclFilter
        {
            ResourceType = acl.ResourceType,
            ResourceName = acl.ResourceName,
            PatternType = acl.PatternType,
            Principal = acl.Principal,
            Host = acl.Host,
            Operation = acl.Operation,
            Permission = acl.Permission,
        };
        foreach (var removed in (await call.Admin.DeleteAclsAsync([filter], null, call.Aborted))[filter].Value)
        {
            removed.EnsureSuccess();
        }
    }

    public static async Task<object> ListUsersAsync(ApiCall call) => (await call.Admin.DescribeUserScramCredentialsAsync(null, null, call.Aborted)).EnsureSuccess()
        .SelectMany(static user => user.Value, static (user, credential) => new { name = user.Key, credential.Mechanism, credential.Iterations });

    /// <summary>A null password removes the credential.</summary>
    public static async Task AlterUserAsync(ApiCall call)
    {
        var user = await call.ReadAsync<User>();
        var alteration = user.Password is null ? ScramAlteration.Delete(user.Name, user.Mechanism) : ScramAlteration.Upsert(user.Name, user.Mechanism, user.Password);
        (await call.Admin.AlterUserScramCredentialsAsync([alteration], null, call.Aborted)).EnsureSuccess();
    }

    public static async Task<object> ListQuotasAsync(ApiCall call) => (await call.Admin.DescribeClientQuotasAsync(new(), null, call.Aborted)).SelectMany(
        static entity => entity.Value,
        static (entity, limit) => new Quota(limit.Key, limit.Value, TextOf(entity.Key.User), TextOf(entity.Key.ClientId), TextOf(entity.Key.Ip)));

    /// <summary>A null value removes the quota.</summary>
    public static async Task AlterQuotaAsync(ApiCall call)
    {
        var quota = await call.ReadAsync<Quota>();
        if (quota.Value is not null && $"{quota.User}{quota.ClientId}{quota.Ip}".Contains('*'))
        {
            throw new Refusal($"In a quota, * is only a character. Name one user, client or address, or write {DefaultName} for everybody else.");
        }

        if (quota is { Value: not null, User: { } user } && user.StartsWith("User:", StringComparison.Ordinal))
        {
            throw new Refusal("Unlike an ACL, a quota names the user without User: in front.");
        }

        Dictionary<QuotaEntity, IReadOnlyDictionary<string, double?>> change = new()
        {
            [new(NameOf(quota.User), NameOf(quota.ClientId), NameOf(quota.Ip))] = new Dictionary<string, double?> { [quota.Key] = quota.Value },
        };
        (await call.Admin.AlterClientQuotasAsync(change, null, call.Aborted)).Values.Single().EnsureSuccess();
    }

    private static string? TextOf(QuotaName? name) => name is { } present ? present.Name ?? DefaultName : null;

    private static QuotaName? NameOf(string? text) => text is null ? default(QuotaName?) : new QuotaName(text == DefaultName ? null : text);

    private sealed record User(string Name, ScramMechanism Mechanism, string? Password)
    {
        public override string ToString() => Name;
    }

    private sealed record Quota(string Key, double? Value, string? User = null, string? ClientId = null, string? Ip = null);

    /// <summary>Whether some of the ACLs have a range as their host, and the cluster applies it. Older clusters may store one and ignore it.</summary>
    private static async Task<bool> AppliesRangesAsync(ApiCall call, IEnumerable<AclBinding> acls)
    {
        if (!acls.Any(static acl => AddressRange.Parse(acl.Host) is not null))
        {
            return false;
        }

        var features = await call.Admin.DescribeFeaturesAsync(null, call.Aborted);
        return features.Finalized.GetValueOrDefault(FeatureName.MetadataVersion).Highest >= MetadataVersion.FirstLevelWithAclRanges;
    }
}
