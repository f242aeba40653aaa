using System.Net;
using Barnabas.Broker.Requests;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Access;

/// <summary>The API calls of the ACL, SCRAM user and quota pages. Stateless.</summary>
internal static class AccessApi
{
    /// <summary>The name of the default user, client or address, as Kafka's tools print it.</summary>
    private const string DefaultName = "<default>";

    private const string Wildcard = "*";

    public static async Task<object> ListAclsAsync(ApiCall call)
    {
        try
        {
            return new { hasAuthorizer = true, acls = await call.Admin.DescribeAclsAsync(new(), null, call.Aborted) };
        }
        catch (KafkaException e) when (e.Code == ErrorCode.SecurityDisabled)
        {
            return new { hasAuthorizer = false, acls = Array.Empty<AclBinding>() };
        }
    }

    /// <summary>Refuses ACLs that a broker would store but never apply, because the page would suggest that they are in effect.</summary>
    public static async Task AddAclAsync(ApiCall call)
    {
        var acl = await call.ReadAsync<AclBinding>();
        if (acl.Host != Wildcard && !(IPAddress.TryParse(acl.Host, out var address) && ClientConnection.HostOf(address) == acl.Host))
        {
            throw new Refusal("The host must be one IP address (IPv6 with all eight groups), or * for any. Brokers match neither names nor ranges.");
        }

        if (acl is { PatternType: AclPatternType.Prefixed, ResourceName: Wildcard })
        {
            throw new Refusal("As a prefix, * is only a character. For all names, use * as the whole name.");
        }

        (await call.Admin.CreateAclsAsync([acl], null, call.Aborted)).Values.Single().EnsureSuccess();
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
}
