using System.Text.Json.Serialization;
using Barnabas.Client.Administration;

namespace Barnabas.Tools.Declaring;

/// <summary>An abbreviation for the ACLs and quotas of docs/security/teams.md.</summary>
/// <param name="Users">They may do everything with the names that begin with the team's name and a dot.</param>
/// <param name="Reads">Other teams' topics. A star at the end makes a prefix.</param>
/// <param name="Quota">For each of the users.</param>
internal sealed record DeclaredTeam(
    string[] Users, string[]? Reads = null, [property: JsonConverter(typeof(SettingTexts))] Dictionary<string, string>? Quota = null)
{
    public static string PrefixOf(string team) => $"{team}.";

    public IEnumerable<DeclaredAcl> ToAcls(string team) => Users.SelectMany(IEnumerable<DeclaredAcl> (user) =>
    [
        new(user, [AclOperation.All], Topic: PrefixOf(team), Prefixed: true),
        new(user, [AclOperation.All], Group: PrefixOf(team), Prefixed: true),
        new(user, [AclOperation.All], TransactionalId: PrefixOf(team), Prefixed: true),

        // With DescribeConfigs, dead letters on Apache Kafka too are kept as long as their source's records.
        .. from topic in Reads ?? []
           let isPrefix = topic is [_, .., '*']
           select new DeclaredAcl(user, [AclOperation.Read, AclOperation.DescribeConfigs], isPrefix ? topic[..^1] : topic, Prefixed: isPrefix),
    ]);

    public IEnumerable<DeclaredQuota> ToQuotas() => Quota is null ? [] : Users.Select(user => new DeclaredQuota(Quota, user));
}
