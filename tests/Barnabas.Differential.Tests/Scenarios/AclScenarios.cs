using Barnabas.Differential.Tests.Access;
using Barnabas.Differential.Tests.Wire;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;

namespace Barnabas.Differential.Tests.Scenarios;

/// <summary>Creating, describing and deleting ACLs.</summary>
internal static class AclScenarios
{
    public static Scenario[] WithoutAuthorizer { get; } =
    [
        Scenario.Of("CreateAcls without an authorizer", ApiKey.CreateAcls, _ => new CreateAclsRequest { Creations = [Acls.Of(Acls.Topic, "orders")] }),
        Scenario.Of("DescribeAcls without an authorizer", ApiKey.DescribeAcls, _ => Acls.Description(null)),
        Scenario.Of("DeleteAcls without an authorizer", ApiKey.DeleteAcls, _ => new DeleteAclsRequest { Filters = [Acls.Deletion(null)] }),
    ];

    public static Scenario[] All { get; } =
    [
        Scenario.Of("CreateAcls of nothing", ApiKey.CreateAcls, _ => new CreateAclsRequest()),
        Scenario.Of("CreateAcls with mistakes", ApiKey.CreateAcls, peer => new CreateAclsRequest
        {
            Creations = [Acls.Of(Acls.Cluster, "other"), Acls.Of(Acls.Topic, peer.Name()), Acls.Of(Acls.Topic, ""), Acls.Of(Acls.Topic, peer.Name(), principal: "alice")],
        }),
        Scenario.Of("CreateAcls with ranges of hosts", ApiKey.CreateAcls, peer => new CreateAclsRequest
        {
            Creations = [.. ((string[])["10.0.0.9/24", "::/0", "10.0.0.0/33", "::ffff:10.0.0.0/120", "a/b", ""])
                .Select(host => Acls.Of(Acls.Topic, peer.Name(), host: host))],
        }),
        Scenario.Of("CreateAcls of a filter", ApiKey.CreateAcls, peer => new CreateAclsRequest { Creations = [Acls.Of(Acls.Topic, peer.Name(), pattern: Acls.Match)] }),
        new("DescribeAcls by each kind of filter", ApiKey.DescribeAcls, async (peer, version) =>
        {
            string principal = await CreateAsync(peer, version);
            foreach (string? name in (string?[])[null, "*", "or", "orders", "orders-eu", "other"])
            {
                for (sbyte pattern = Acls.Any; pattern <= Acls.Prefixed; pattern++)
                {
                    await peer.AskAsync(Acls.Description(name, pattern, principal: principal), version, reduce: Sort);
                    await peer.AskAsync(Acls.Description(name, pattern, Acls.Topic, Acls.Read, principal), version, reduce: Sort);
                }
            }
        }),
        new("DeleteAcls by filters that overlap", ApiKey.DeleteAcls, async (peer, version) =>
        {
            string principal = await CreateAsync(peer, version);
            await peer.AskAsync(
                new DeleteAclsRequest { Filters = [Acls.Deletion("or", Acls.Prefixed, principal), Acls.Deletion("orbit", Acls.Match, principal), Acls.Deletion("none")] }, version);
            await peer.SettleAsync();
            await peer.AskAsync(Acls.Description(null, Acls.Any, principal: principal), version, reduce: Sort);
        }),
    ];

    /// <summary>Creates the same ACLs twice, for a new principal, which it returns.</summary>
    private static async Task<string> CreateAsync(Peer peer, short version)
    {
        var request = new CreateAclsRequest
        {
            Creations =
            [
                Acls.Of(Acls.Topic, "orders", Acls.Read),
                Acls.Of(Acls.Topic, "orders", Acls.Write, Acls.Deny, host: "10.0.0.1"),
                Acls.Of(Acls.Topic, "orders", pattern: Acls.Prefixed),
                Acls.Of(Acls.Topic, "or", Acls.Read, pattern: Acls.Prefixed),
                Acls.Of(Acls.Topic, "*", Acls.Describe),
                Acls.Of(Acls.Group, "orders", Acls.Read),
            ],
        };
        request.Creations.ForEach(acl => acl.Principal = $"User:{peer.Name()}");
        await peer.AskAsync(request, version);
        await peer.AskAsync(request, version);
        await peer.SettleAsync();
        return request.Creations[0].Principal;
    }

    private static void Sort(DescribeAclsResponse response)
    {
        response.Resources = [.. response.Resources.OrderBy(static resource => (resource.ResourceType, resource.PatternType))];
        response.Resources.ForEach(static resource => resource.Acls.Sort(static (one, other) => one.Operation - other.Operation));
    }
}
