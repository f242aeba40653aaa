using System.Text.Json;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Errors;
using Barnabas.Operations.Access;
using Barnabas.Protocol.Errors;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Access;

/// <summary>The API calls of the ACL, SCRAM user and quota pages. Stateless.</summary>
internal static class AccessApi
{
    /// <summary>The name of the default user, client or address, as Kafka's tools print it.</summary>
    private const string DefaultName = "<default>";

    private static readonly AclMistakes Mistakes = new("choose \"Starts with\"");

    public static async Task<object> ListAclsAsync(ApiCall call)
    {
        try
        {
            var stored = await call.Admin.DescribeAclsAsync(new(), null, call.Aborted);
            bool matchesRanges = await ChangesOf(call).AppliesRangesAsync(stored);
            var acls =
                from acl in stored
                let mistake = Mistakes.Find(acl, matchesRanges)
                select new Fields
                {
                    ["resourceType"] = acl.ResourceType,
                    ["resourceName"] = acl.ResourceName,
                    ["patternType"] = acl.PatternType,
                    ["principal"] = acl.Principal,
                    ["host"] = acl.Host,
                    ["operation"] = acl.Operation,
                    ["permission"] = acl.Permission,
                    ["mistake"] = mistake,
                };
            return new Fields { ["hasAuthorizer"] = true, ["acls"] = acls };
        }
        catch (KafkaException e) when (e.Code == ErrorCode.SecurityDisabled)
        {
            return new Fields { ["hasAuthorizer"] = false, ["acls"] = Array.Empty<Fields>() };
        }
    }

    /// <summary>Adds one ACL or an array of them. Refuses all if one has a mistake, because the page would suggest that it is in effect.</summary>
    public static async Task AddAclAsync(ApiCall call)
    {
        var acls = Array.ConvertAll(await ReadAclsAsync(call), static acl => acl.ToBinding());
        await ChangesOf(call).AddAclsAsync(acls, Mistakes, static (_, mistake) => throw new Refusal(mistake));
    }

    /// <summary>Reads a body that has one ACL, or an array of them.</summary>
    public static async Task<Acl[]> ReadAclsAsync(ApiCall call)
    {
        var body = await call.ReadAsync<JsonElement>();
        JsonElement[] items = body.ValueKind == JsonValueKind.Array ? [.. body.EnumerateArray()] : [body];
        return Array.ConvertAll(items, static item => item.Deserialize(ApiJson.Of<Acl>(ApiJson.Strict)) ?? throw new Refusal("An ACL must not be null."));
    }

    public static async Task RemoveAclAsync(ApiCall call)
    {
        var acl = await call.ReadAsync<Acl>();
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

    /// <summary>Which changes of the cluster the pages may offer. Brokers report no rights to a user who may not describe the cluster.</summary>
    public static async Task<object> DescribeRightsAsync(ApiCall call)
    {
        var rights = await call.Session.Brokers.Rights.OnClusterAsync();
        return new Fields
        {
            ["mayAlter"] = rights.Allow(AclOperation.Alter),
            ["mayAlterConfigs"] = rights.Allow(AclOperation.AlterConfigs) || !rights.Allow(AclOperation.Describe),
        };
    }

    public static async Task<object> ListUsersAsync(ApiCall call) => (await call.Admin.DescribeUserScramCredentialsAsync(null, null, call.Aborted)).EnsureSuccess()
        .SelectMany(static user => user.Value, static (user, credential) => new Fields
        {
            ["name"] = user.Key,
            ["mechanism"] = credential.Mechanism,
            ["iterations"] = credential.Iterations,
        });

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
        var entity = new QuotaEntity(NameOf(quota.User), NameOf(quota.ClientId), NameOf(quota.Ip));
        Dictionary<string, double?> values = new() { [quota.Key] = quota.Value };
        await ChangesOf(call).AlterQuotasAsync(entity, values, DefaultName, static mistake => throw new Refusal(mistake));
    }

    private static AccessChanges ChangesOf(ApiCall call) => new(call.Admin, call.Aborted);

    private static string? TextOf(QuotaName? name) => name is { } present ? present.Name ?? DefaultName : null;

    private static QuotaName? NameOf(string? text) => text is null ? default(QuotaName?) : new QuotaName(text == DefaultName ? null : text);

    internal sealed record Acl(
        AclResourceType ResourceType,
        string ResourceName,
        string Principal,
        AclOperation Operation,
        AclPatternType PatternType = AclPatternType.Literal,
        string Host = "*",
        AclPermission Permission = AclPermission.Allow)
    {
        public AclBinding ToBinding() =>
            new(ResourceType, ResourceName, Principal, Operation) { PatternType = PatternType, Host = Host, Permission = Permission };
    }

    internal sealed record User(string Name, ScramMechanism Mechanism, string? Password)
    {
        public override string ToString() => Name;
    }

    internal sealed record Quota(string Key, double? Value, string? User = null, string? ClientId = null, string? Ip = null);
}
