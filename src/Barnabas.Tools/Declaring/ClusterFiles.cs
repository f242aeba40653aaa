using System.Text.RegularExpressions;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Metadata;
using Barnabas.Metadata.Rules;
using Barnabas.Network.Security;
using Barnabas.Operations.Access;
using Barnabas.Operations.Declaring;
using Barnabas.Operations.Topics;
using Barnabas.Protocol.Configuration;
using Barnabas.Tools.Running;
using Barnabas.Tools.Topics.Verbs;

namespace Barnabas.Tools.Declaring;

/// <summary>Reads the files of <c>barnabas apply</c>, and checks all that needs no cluster. Owned by one run.</summary>
internal sealed partial class ClusterFiles
{
    public static readonly AclMistakes OddAcls = new("set prefixed: true", "If the name is correct, add force: true to the ACL.");

    public static readonly AclOperation[] Operations = [.. Enum.GetValues<AclOperation>().Where(static one => one > AclOperation.Any)];

    private static readonly ConfigProviders Secrets = new(static key => key switch
    {
        ConfigProviders.Key => "env,file,directory",
        ConfigProviders.Key + ".env.class" => "EnvVarConfigProvider",
        ConfigProviders.Key + ".file.class" => "FileConfigProvider",
        ConfigProviders.Key + ".directory.class" => "DirectoryConfigProvider",
        _ => null,
    });

    private readonly Dictionary<Subject, string> _places = [];
    private readonly Dictionary<ulong, string> _declared = [];
    private readonly HashSet<AclBinding> _listed = [];
    private readonly bool _needsSecrets;

    /// <param name="sources">The files.</param>
    /// <param name="needsSecrets">Whether a password that cannot be found is a mistake.</param>
    /// <exception cref="ToolException">A file has a mistake.</exception>
    public ClusterFiles(IEnumerable<ClusterSource> sources, bool needsSecrets = true)
    {
        _needsSecrets = needsSecrets;
        foreach (ClusterSource source in sources)
        {
            Read(source, YamlValue.Parse(source.Path, source.Text));
        }
    }

    public Declaration Declaration { get; } = new();

    public List<DeclaredFile> Files { get; } = [];

    /// <summary>Of the teams.</summary>
    public HashSet<string> Prefixes { get; } = [];

    /// <summary>The ACLs whose odd names are meant.</summary>
    public HashSet<AclBinding> Forced { get; } = [];

    /// <summary>Whether a topic is the cluster's own, which no file declares.</summary>
    public static bool IsInternal(string topic) => InternalTopic.WarningFor(topic) is not null;

    /// <summary>A sentence about a subject, after its file and line if it is declared.</summary>
    public string About(Subject subject, string text) => $"{(_places.TryGetValue(subject, out string? place) ? $"{place}: " : "")}{subject}: {text}";

    private static string NameOf(YamlValue node, string name) => TopicName.Fault(name) is null
        ? name
        : throw node.Error($"'{name}' is no valid name: use up to 249 letters, digits, '.', '_' and '-'.");

    private static string[] TextsOf(YamlValue list) =>
        list.Items.GroupBy(static item => item.Text).FirstOrDefault(static same => same.Count() > 1) is { } twice
            ? throw twice.Last().Error($"{twice.Key} appears twice in {list.Name}.")
            : [.. list.Items.Select(static item => item.Text)];

    private static T[] ChoicesOf<T>(YamlValue list, T[] known, Func<T, string> nameOf) => TextsOf(list) is [_, ..] texts
        ? Array.ConvertAll(texts, text => Array.FindAll(known, one => nameOf(one).Equals(text, StringComparison.OrdinalIgnoreCase)) is [var found]
            ? found
            : throw list.Error($"{list.Name} has '{text}': choose from {string.Join(", ", known.Select(nameOf))}."))
        : throw list.Error($"{list.Name} is empty.");

    private static Dictionary<string, string> LimitsOf(YamlValue quota) => quota
        .Only("producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate", "connection_creation_rate")
        .Entries.ToDictionary(static limit => limit.Name, static limit => Checked(limit, text => DeclaredQuota.LimitOf(limit.Name, text)));

    private static string Checked(YamlValue node, Action<string> check)
    {
        string text = node.Setting;
        node.Locate(() => check(text));
        return text;
    }

    private static string SettingOf(YamlValue setting) => Checked(setting, text => TopicSettings.ValueOf(setting.Name, text));

    [GeneratedRegex(@"\A\$\{(env|file|directory):[^}]+\}\z")]
    private static partial Regex Reference();

    private DeclaredUser UserOf(YamlValue user)
    {
        YamlValue? reference = user.Only("password", "mechanisms", "iterations")["password"];
        string? password = reference is null ? null : SecretOf(reference);
        return new DeclaredUser(
            password,
            user["mechanisms"] is { } list ? ChoicesOf(list, [ScramMechanism.Sha256, ScramMechanism.Sha512], DeclaredUser.NameOf) : null,
            user["iterations"]?.Number(DeclaredUser.MinIterations, DeclaredUser.MaxIterations))
        {
            IsPasswordUnknown = reference is not null && password is null,
        };
    }

    /// <summary>Returns null for a secret that is missing and not needed.</summary>
    private string? SecretOf(YamlValue password)
    {
        if (!Reference().IsMatch(password.Text))
        {
            throw password.Error("A password is a reference, such as \"${env:NAME}\", \"${file:PATH:KEY}\" or \"${directory:PATH:FILE}\".");
        }

        string reason = $"{password.Text} is empty.";
        try
        {
            if (Secrets.Resolve("password", password.Text) is [_, ..] secret)
            {
                return secret;
            }
        }
        catch (SettingException failure)
        {
            reason = failure.Message;
        }

        return _needsSecrets ? throw password.Error(reason) : null;
    }

    private void Read(ClusterSource source, YamlValue file)
    {
        file.Only("owner", "teams", "users", "topics", "topicRules", "acls", "quotas");
        HashSet<ulong> claims = [];
        Files.Add(new DeclaredFile(source, file["owner"] is { } named ? NameOf(named, named.Text) : null, claims));
        foreach (YamlValue team in file["teams"]?.Entries ?? [])
        {
            if (NameOf(team, team.Name).Contains('.', StringComparison.Ordinal) || !Prefixes.Add(DeclaredTeam.PrefixOf(team.Name)))
            {
                throw team.Error($"The team {team.Name} is declared twice, or has a dot in its name.");
            }

            var declared = new DeclaredTeam(
                TextsOf(team.Only("users", "reads", "quota").Require("users")),
                team["reads"] is { } reads ? TextsOf(reads) : null,
                team["quota"] is { } quota ? LimitsOf(quota) : null);
            team.Locate(() => Note(team, claims, Subject.Team(team.Name), ""));
            Add(team, declarer => declarer.AddTeam(team.Name, declared));
        }

        foreach (YamlValue user in file["users"]?.Entries ?? [])
        {
            Declaration.Users[user.Name] = UserOf(user);
            user.Locate(() => Note(user, claims, Subject.User(user.Name), ""));
        }

        foreach (YamlValue topic in file["topics"]?.Items ?? [])
        {
            string name = NameOf(topic, topic.Only("name", "partitions", "replicas", "config", "delete").Require("name").Text);
            var declared = new DeclaredTopic(
                IsInternal(name) ? throw topic.Error($"{name} belongs to the cluster, and cannot be declared.") : name,
                topic["partitions"]?.Number(1, 1_000_000),
                (short?)topic["replicas"]?.Number(1, 900),
                topic["config"]?.Entries.ToDictionary(static setting => setting.Name, SettingOf));
            if (topic["delete"]?.Flag == true)
            {
                topic.Locate(() => Note(topic, claims, Subject.Topic(name), ""));
                Declaration.DeletedTopics.Add(name);
                continue;
            }

            Add(topic, declarer => declarer.Add(declared));
        }

        foreach (YamlValue rule in file["topicRules"]?.Entries ?? [])
        {
            string terms = rule.Text;
            Add(rule, declarer => declarer.AddRule(rule.Name, terms));
            if (new TopicRule(rule.Name, Declaration.Settings[SettingsPlan.Cluster][TopicRule.KeyPrefix + rule.Name]).Errors is [var error, ..])
            {
                throw rule.Error(error);
            }
        }

        foreach (YamlValue acl in file["acls"]?.Items ?? [])
        {
            acl.Only(
                "user", "operations", "topic", "group", "transactionalId", "cluster", "prefixed", "deny", "host", "principal", "delegationToken",
                "tokenOwner", "force");
            var declared = new DeclaredAcl(
                acl["user"]?.Text, ChoicesOf(acl.Require("operations"), Operations, static one => $"{one}"), acl["topic"]?.Text, acl["group"]?.Text,
                acl["transactionalId"]?.Text, acl["cluster"]?.Flag == true, acl["prefixed"]?.Flag == true, acl["deny"]?.Flag == true,
                acl["host"]?.Text, acl["principal"]?.Text, acl["delegationToken"]?.Text, acl["tokenOwner"]?.Text);
            Add(acl, declarer => declarer.Add(declared));
            Forced.UnionWith(acl["force"]?.Flag == true ? declared.ToBindings() : []);
            if (declared.ToBindings().FirstOrDefault(binding => !_listed.Add(binding)) is { } twice)
            {
                throw acl.Error($"{Subject.Acl(twice)} is declared twice. See also {_places[Subject.Acl(twice)]}.");
            }
        }

        foreach (YamlValue quota in file["quotas"]?.Items ?? [])
        {
            var declared = new DeclaredQuota(
                LimitsOf(quota.Only("user", "clientId", "ip", "config").Require("config")), quota["user"]?.Text, quota["clientId"]?.Text, quota["ip"]?.Text);
            if ((declared.Ip is null) == (declared is { User: null, ClientId: null }))
            {
                throw quota.Error("A quota needs a user, a clientId, both of those, or an ip.");
            }

            Add(quota, declarer => declarer.Add(declared));
        }

        // Several files may grant the same right.
        _listed.Clear();

        void Add(YamlValue node, Action<Declarer> add) =>
            node.Locate(() => add(new Declarer(Declaration, (subject, key) => Note(node, claims, subject, key))));
    }

    private void Note(YamlValue node, HashSet<ulong> claims, Subject subject, string key)
    {
        ulong claim = Claims.On(subject, key);
        claims.Add(claim);
        _places.TryAdd(subject, node.Place);
        if (!_declared.TryAdd(claim, node.Place) && subject.Kind != Subject.AclKind)
        {
            throw new ToolException($"{subject} is declared twice. See also {_declared[claim]}.");
        }
    }
}
