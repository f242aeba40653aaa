using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.Metadata.Security;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Znodes.Formats;

/// <summary>The znodes under <c>/kafka-acl</c> and <c>/kafka-acl-extended</c>, each with all ACLs of one resource pattern. Stateless.</summary>
internal static class AclZnodes
{
    /// <summary>Indexed by protocol number, starting at <see cref="Acl.AllOperations"/>.</summary>
    private static readonly string[] Operations =
    [
        "All", "Read", "Write", "Create", "Delete", "Alter", "Describe", "ClusterAction", "DescribeConfigs", "AlterConfigs", "IdempotentWrite", "CreateTokens",
        "DescribeTokens", "TwoPhaseCommit",
    ];

    public static string PathOf(AclBinding acl) => $"{(acl.PatternType == Acl.Literal ? "/kafka-acl" : "/kafka-acl-extended/prefixed")}/{acl.Type}/{acl.Name}";

    /// <param name="pattern">Any ACL that the pattern has or had.</param>
    /// <param name="acls">All ACLs that the pattern has now.</param>
    public static ZnodeChange Write(AclBinding pattern, IReadOnlyCollection<AclBinding> acls)
    {
        var json = new JsonObject
        {
            ["version"] = 1,
            ["acls"] = ZnodeJson.ListOf(acls, static acl => new JsonObject
            {
                ["principal"] = acl.Principal,
                ["permissionType"] = acl.Permission == Acl.Allow ? "Allow" : "Deny",
                ["operation"] = Operations[acl.Operation - Acl.AllOperations],
                ["host"] = acl.Host,
            }),
        };
        string type = JsonNamingPolicy.SnakeCaseUpper.ConvertName(pattern.Type.ToString());
        return new(PathOf(pattern), acls.Count == 0 ? null : ZnodeJson.ToBytes(json))
        {
            Notification = pattern.PatternType == Acl.Literal
                ? ($"{KafkaPaths.LiteralAclChanges}/acl_changes_", Encoding.UTF8.GetBytes($"{type}:{pattern.Name}"))
                : ($"{KafkaPaths.PrefixedAclChanges}/acl_changes_",
                    ZnodeJson.ToBytes(new() { ["version"] = 1, ["resourceType"] = type, ["name"] = pattern.Name, ["patternType"] = "PREFIXED" })),
        };
    }

    public static AccessControlEntryRecord[] Read(string path, KnownZnode? node)
    {
        if (node is not { Data.Length: > 0 })
        {
            return [];
        }

        string[] steps = KafkaPaths.Split(path);
        var acls = ZnodeJson.Parse(node.Data).Need("acls").AsArray().Select(acl => new AclBinding(
            Enum.Parse<ResourceType>(steps[^2]),
            steps[^1],
            steps[0] == "kafka-acl" ? Acl.Literal : Acl.Prefixed,
            acl.Text("principal"),
            acl.Text("host"),
            NumberOf(acl.Text("operation"), Operations, Acl.AllOperations),
            NumberOf(acl.Text("permissionType"), ["Deny", "Allow"], Acl.Deny)));

        // ZooKeeper stores no ACL ids, so each is derived in a way that gives every reader the same one.
        return [.. acls.Distinct().Select(acl => acl.ToRecord(IdOf($"{path}\0{acl.Principal.Length}\0{acl.Principal}{acl.Host}\0{acl.Operation}\0{acl.Permission}")))];
    }

    private static Guid IdOf(string text) => new(SHA256.HashData(Encoding.UTF8.GetBytes(text)).AsSpan(0, 16));

    private static sbyte NumberOf(string name, string[] names, sbyte first) =>
        Array.FindIndex(names, known => known.Equals(name.Replace("_", ""), StringComparison.OrdinalIgnoreCase)) is >= 0 and var index
            ? (sbyte)(first + index)
            : throw new FormatException($"\"{name}\" is not one of {string.Join(", ", names)}.");
}
