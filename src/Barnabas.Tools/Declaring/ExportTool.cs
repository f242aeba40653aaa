using System.CommandLine;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;
using Barnabas.Client.Administration.Security;
using Barnabas.Metadata.Rules;
using Barnabas.Operations.Access;
using Barnabas.Operations.Declaring;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Declaring;

/// <summary><c>barnabas export</c>. Each entry is one line, so that a diff is easy to review.</summary>
internal sealed partial class ExportTool : Tool
{
    internal override string Name => "export";

    internal override string Summary => "Prints a cluster's users, topics, rules, ACLs and quotas as a file for 'apply', without secrets and defaults.";

    internal override string[] Examples => ["> kafka.yaml"];

    internal override IEnumerable<Option> Options => Connection.All;

    private Connection Connection { get; } = Connection.ForReading();

    internal static IEnumerable<string> LinesOf(ClusterState state) =>
    [
        .. Section("users", "{}", state.Users.Keys.Select(user => User(user, state))),
        .. Section("topics", "[]", state.Topics.Values.Select(Topic)),
        .. Section("topicRules", "{}", TopicRules.In(state.Settings).All.Select(static rule => $"{Text(rule.Name)}: {Text(rule.TextWith([]))}")),
        .. Section("acls", "[]", (state.Acls ?? []).GroupBy(static acl => acl with { Operation = default }).Select(static alike => Acl(alike.Key, alike))),
        .. Section("quotas", "[]", state.Quotas.Select(static quota => Quota(QuotaPlan.EntityOf(quota.Key), quota.Value))),
    ];

    internal override string RightsOf(Invocation run) => "Describe and DescribeConfigs on the cluster and on all topics";

    internal override async Task<int> RunAsync(Invocation run)
    {
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        Caller caller = await Caller.AskAsync(admin, run.Context.Time, run.Cancellation).ConfigureAwait(false);
        ClusterState state = await ClusterState.ReadAsync(
            admin, static topics => topics.Where(static topic => !ClusterFiles.IsInternal(topic)), run.Cancellation).ConfigureAwait(false);
        state = state with { Users = state.Users.ExceptBy(caller.NodeUsers.Keys, static user => user.Key).ToDictionary() };
        foreach (string line in LinesOf(state))
        {
            await run.Out.WriteLineAsync(run.Context.IsTerminal ? line : InAscii(line)).ConfigureAwait(false);
        }

        return 0;
    }

    /// <summary>Windows PowerShell garbles other characters when it redirects output. They stand only in quotes, where escapes apply.</summary>
    private static string InAscii(string line) => string.Concat(line.Select(static one => char.IsAscii(one) ? $"{one}" : $"\\u{(int)one:X4}"));

    private static IEnumerable<string> Section(string name, string empty, IEnumerable<string> entries) =>
        entries.Order(StringComparer.Ordinal).ToArray() is [_, ..] some ? [$"{name}:", .. some.Select(static entry => $"  {entry}")] : [$"{name}: {empty}"];

    private static string User(string name, ClusterState state) => $"{Text(name)}: " + Map(
        ("mechanisms", $"[{string.Join(", ", state.MechanismsOf(name).Select(DeclaredUser.NameOf))}]"),
        ("iterations", state.Users[name].Max(static one => one.Iterations) is > DeclaredUser.MinIterations and var most ? $"{most}" : null),
        ("force", IsOdd(name) ? "true" : null));

    private static string Topic(TopicShape topic) => "- " + Map(
        ("name", Text(topic.Name)),
        ("partitions", $"{topic.Partitions}"),
        ("replicas", $"{topic.Replicas}"),
        ("config", Settings(topic.Settings.Where(static pair => !ClusterState.IsManaged(pair.Key)))));

    private static string Quota(QuotaEntity entity, Dictionary<string, string> limits) => "- " + Map(
        ("user", Entity(entity.User)),
        ("clientId", Entity(entity.ClientId)),
        ("ip", Entity(entity.Ip)),
        ("config", Settings(limits)),
        ("force", IsOdd(entity.User?.Name) || IsOdd(entity.ClientId?.Name) ? "true" : null));

    private static string Acl(AclBinding acl, IEnumerable<AclBinding> alike) => "- " + Map(
        acl.Principal.Split(':', 2) is ["User", var user] ? ("user", Text(user)) : ("principal", Text(acl.Principal)),
        acl.ResourceType switch
        {
            AclResourceType.Cluster => ("cluster", "true"),
            AclResourceType.User => ("tokenOwner", Text(acl.ResourceName)),
            var type => (JsonNamingPolicy.CamelCase.ConvertName($"{type}"), Text(acl.ResourceName)),
        },
        ("operations", $"[{string.Join(", ", alike.Select(static one => one.Operation).Order())}]"),
        ("prefixed", acl.PatternType == AclPatternType.Prefixed ? "true" : null),
        ("deny", acl.Permission == AclPermission.Deny ? "true" : null),
        ("host", acl.Host == "*" ? null : Text(acl.Host)),
        ("force", IsOdd(acl) ? "true" : null));

    private static bool IsOdd(string? name) => name is not null && NameMistakes.Find(name) is not null;

    private static bool IsOdd(AclBinding acl)
    {
        string? inResource = acl.ResourceType == AclResourceType.User
            ? NameMistakes.FindInPrincipal(acl.ResourceName)
            : NameMistakes.Find(acl.ResourceName);
        return (inResource ?? ClusterFiles.OddAcls.Find(acl, matchesRanges: true)) is not null || IsOdd(acl.Principal.Split(':', 2)[^1]);
    }

    private static string? Entity(QuotaName? name) => name is { } known ? Text(known.Name ?? QuotaPlan.Default) : null;

    private static string? Settings(IEnumerable<KeyValuePair<string, string>> settings) => settings.Any()
        ? Map([.. settings.OrderBy(static pair => pair.Key, StringComparer.Ordinal).Select(static pair => (pair.Key, Value(pair.Key, pair.Value)))])
        : null;

    private static string Map(params (string Key, string? Value)[] entries) =>
        $"{{ {string.Join(", ", entries.Where(static entry => entry.Value is not null).Select(static entry => $"{entry.Key}: {entry.Value}"))} }}";

    /// <summary>A setting's value, in a spelling that a file may have.</summary>
    private static string? Value(string key, string text) => text switch
    {
        _ when WrittenSettings.NeedsUnit(key, text) => $"{text}ms",
        ['-', ..] when key == "retention.bytes" => "-1",
        _ when Number().IsMatch(text) => text,
        _ => Text(text),
    };

    /// <summary>Quotes whatever some reader of YAML would not take as this text. YAML has no surrogates, so it escapes them otherwise than JSON.</summary>
    private static string Text(string text) => Word().IsMatch(text)
        ? text
        : $"\"{string.Concat(text.EnumerateRunes().Select(static rune =>
            rune.IsBmp ? JavaScriptEncoder.UnsafeRelaxedJsonEscaping.Encode($"{rune}") : $"\\U{rune.Value:X8}"))}\"";

    [GeneratedRegex(@"\A(?!(?i:null|true|false|yes|no|on|off|y|n)\z)[A-Za-z_][A-Za-z0-9_.-]*\z", RegexOptions.CultureInvariant)]
    private static partial Regex Word();

    [GeneratedRegex(@"\A(?:-?(?:0|[1-9][0-9]{0,14})(?:\.[0-9]+)?|true|false)\z")]
    private static partial Regex Number();
}
