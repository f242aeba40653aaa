using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Metadata.Rules;
using Barnabas.Operations.Access;
using Barnabas.Operations.Declaring;
using Barnabas.Operations.Topics;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Declaring;

/// <summary>Reads the files of <c>barnabas apply</c>, and checks all that needs no cluster. Owned by one run.</summary>
internal sealed class ClusterFiles
{
    public static readonly AclMistakes OddAcls = new("set prefixed: true", "If the name is correct, add force: true to the ACL.");

    public static readonly AclOperation[] Operations = [.. Enum.GetValues<AclOperation>().Where(static one => one > AclOperation.Any)];

    /// <summary>Begins the name of a section that only holds anchors, as in a Compose file.</summary>
    private const string AnchorSection = "x-";

    private readonly Dictionary<Subject, string> _places = [];
    private readonly Dictionary<ulong, string> _declared = [];
    private readonly bool _needsSecrets;

    /// <summary>The claims of the file that is being read.</summary>
    private HashSet<ulong> _claims = [];

    /// <param name="sources">The files.</param>
    /// <param name="needsSecrets">Whether a password that cannot be found is a mistake.</param>
    /// <exception cref="ToolException">A file has a mistake.</exception>
    public ClusterFiles(IEnumerable<ClusterSource> sources, bool needsSecrets = true)
    {
        _needsSecrets = needsSecrets;
        foreach (ClusterSource source in sources)
        {
            List<YamlValue> documents = YamlReader.Read(source.Path, source.Text);
            _claims = [];
            Files.Add(new DeclaredFile(source, OwnerIn(documents), _claims));
            documents.ForEach(ReadDocument);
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

    /// <summary>The owner that a file's documents name; null if none does.</summary>
    private static string? OwnerIn(List<YamlValue> documents)
    {
        YamlValue[] lines = [.. documents.Select(static document => document["owner"]).OfType<YamlValue>()];
        if (Array.Find(lines, line => line.Text != lines[0].Text) is { } other)
        {
            throw other.Error($"A file has one owner, but {lines[0].Place} names another. Give this document a file of its own.");
        }

        return lines is [var first, ..] ? WrittenNames.Identifier(first) : null;
    }

    private static T[] SetOf<T>(YamlValue list, Func<YamlValue, T> read)
    {
        OrderedDictionary<string, T> items = [];
        foreach (YamlValue item in list.Items)
        {
            if (!items.TryAdd(item.Text, read(item)))
            {
                throw item.Error($"{item.Text} appears twice in {list.Name}.");
            }
        }

        return [.. items.Values];
    }

    private static T[] ChoicesOf<T>(YamlValue list, T[] known, Func<T, string> nameOf)
    {
        return SetOf(list, Choose) is [_, ..] chosen ? [.. chosen.Distinct()] : throw list.Error($"{list.Name} is empty.");

        T Choose(YamlValue item) => Array.FindAll(known, one => nameOf(one).Equals(item.Text, StringComparison.OrdinalIgnoreCase)) is [var found]
            ? found
            : throw item.Error($"{list.Name} has '{item.Text}': choose from {string.Join(", ", known.Select(nameOf))}.");
    }

    private void ReadDocument(YamlValue document)
    {
        document.Without(AnchorSection).Only("owner", "teams", "users", "topics", "topicRules", "acls", "quotas");

        // Several documents may grant the same right.
        HashSet<AclBinding> listed = [];
        Each(document["teams"]?.Entries, ReadTeam);
        Each(document["users"]?.Entries, ReadUser);
        Each(document["topics"]?.Items, ReadTopic);
        Each(document["topicRules"]?.Entries, ReadRule);
        Each(document["acls"]?.Items, acl => ReadAcl(acl, listed));
        Each(document["quotas"]?.Items, ReadQuota);

        static void Each(IEnumerable<YamlValue>? section, Action<YamlValue> read)
        {
            foreach (YamlValue entry in section ?? [])
            {
                read(entry);
            }
        }
    }

    private void ReadTeam(YamlValue team)
    {
        string name = WrittenNames.Identifier(team.Key!);
        if (name.Contains('.', StringComparison.Ordinal) || !Prefixes.Add(DeclaredTeam.PrefixOf(name)))
        {
            throw team.Error($"The team {name} is declared twice, or has a dot in its name.");
        }

        var names = new WrittenNames(team.Only("users", "reads", "quota", "force"));
        var declared = new DeclaredTeam(
            SetOf(team.Require("users"), names.Read),
            team["reads"] is { } reads ? SetOf(reads, names.Read) : null,
            team["quota"] is { } quota ? WrittenSettings.OfQuota(quota) : null);
        team.Locate(() => Note(team, Subject.Team(name), ""));
        Add(team, declarer => declarer.AddTeam(name, declared));
        if (team.Has("force"))
        {
            Forced.UnionWith(declared.ToAcls(name).SelectMany(static acl => acl.ToBindings()));
        }
    }

    private void ReadUser(YamlValue user)
    {
        string name = new WrittenNames(user.Only("password", "mechanisms", "iterations", "force")).Read(user.Key!);
        YamlValue? reference = user["password"];
        string? password = reference is null ? null : PasswordReference.Resolve(reference, _needsSecrets, user.Has("force"));
        Declaration.Users[name] = new DeclaredUser(
            password,
            user["mechanisms"] is { } list ? ChoicesOf(list, [ScramMechanism.Sha256, ScramMechanism.Sha512], DeclaredUser.NameOf) : null,
            user["iterations"]?.Number(DeclaredUser.MinIterations, DeclaredUser.MaxIterations))
        {
            IsPasswordUnknown = reference is not null && password is null,
        };
        user.Locate(() => Note(user, Subject.User(name), ""));
    }

    private void ReadTopic(YamlValue topic)
    {
        string name = WrittenNames.Identifier(topic.Only("name", "partitions", "replicas", "config", "delete").Require("name"));
        if (IsInternal(name))
        {
            throw topic.Error($"{name} belongs to the cluster, and cannot be declared.");
        }

        var declared = new DeclaredTopic(
            name,
            topic["partitions"]?.Number(1, 1_000_000),
            (short?)topic["replicas"]?.Number(1, 900),
            topic["config"] is { } config ? WrittenSettings.OfTopic(name, config) : null);
        if (topic.Has("delete"))
        {
            topic.Locate(() => Note(topic, Subject.Topic(name), ""));
            Declaration.DeletedTopics.Add(name);
        }
        else
        {
            Add(topic, declarer => declarer.Add(declared));
        }
    }

    private void ReadRule(YamlValue rule)
    {
        string terms = rule.Text;
        Add(rule, declarer => declarer.AddRule(rule.Name, terms));
        if (new TopicRule(rule.Name, Declaration.Settings[SettingsPlan.Cluster][TopicRule.KeyPrefix + rule.Name]).Errors is [var error, ..])
        {
            throw rule.Error(error);
        }
    }

    private void ReadAcl(YamlValue acl, HashSet<AclBinding> listed)
    {
        var names = new WrittenNames(acl.Only(
            "user", "operations", "topic", "group", "transactionalId", "cluster", "prefixed", "deny", "host", "principal", "delegationToken",
            "tokenOwner", "force"));
        var declared = new DeclaredAcl(names.OfAcl("user"), ChoicesOf(acl.Require("operations"), Operations, static one => $"{one}"))
        {
            Topic = names.OfAcl("topic"),
            Group = names.OfAcl("group"),
            TransactionalId = names.OfAcl("transactionalId"),
            Cluster = acl.Has("cluster"),
            Prefixed = acl.Has("prefixed"),
            Deny = acl.Has("deny"),
            Host = names.OfAcl("host"),
            Principal = names.Principal("principal"),
            DelegationToken = names.OfAcl("delegationToken"),
            TokenOwner = names.Principal("tokenOwner"),
        };
        Add(acl, declarer => declarer.Add(declared));
        if (declared.ToBindings().FirstOrDefault(binding => !listed.Add(binding)) is { } twice)
        {
            throw acl.Error($"{Subject.Acl(twice)} is declared twice. See also {_places[Subject.Acl(twice)]}.");
        }

        if (acl.Has("force"))
        {
            Forced.UnionWith(declared.ToBindings());
        }
    }

    private void ReadQuota(YamlValue quota)
    {
        var names = new WrittenNames(quota.Only("user", "clientId", "ip", "config", "force"));
        var declared = new DeclaredQuota(
            WrittenSettings.OfQuota(quota.Require("config")), names.OfQuota("user"), names.OfQuota("clientId"), names.OfQuota("ip"));
        if ((declared.Ip is null) == (declared is { User: null, ClientId: null }))
        {
            throw quota.Error("A quota needs a user, a clientId, both of those, or an ip.");
        }

        Add(quota, declarer => declarer.Add(declared));
    }

    private void Add(YamlValue node, Action<Declarer> add) =>
        node.Locate(() => add(new Declarer(Declaration, (subject, key) => Note(node, subject, key))));

    private void Note(YamlValue node, Subject subject, string key)
    {
        ulong claim = Claims.On(subject, key);
        _claims.Add(claim);
        _places.TryAdd(subject, node.Place);
        if (!_declared.TryAdd(claim, node.Place) && subject.Kind != Subject.AclKind)
        {
            throw new ToolException($"{subject} is declared twice. See also {_declared[claim]}.");
        }
    }
}
