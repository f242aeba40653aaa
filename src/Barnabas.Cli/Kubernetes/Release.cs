using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Barnabas.Operations.Declaring;
using Barnabas.Tools.Declaring;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Kubernetes;

/// <summary>A release of the Helm chart, as its ConfigMap describes it to nodes and hooks. Not changed once read.</summary>
internal sealed partial record Release
{
    public const int FirstBrokerId = 100;
    public const int MaxControllers = 5;
    public const int InternalPort = 9091;
    public const int ClientPort = 9092;
    public const int ControllerPort = 9093;
    public const int ExternalPort = 9094;
    public const int HttpPort = 9080;
    public const string ControllerListener = "CONTROLLER";

    /// <summary>The fewest voters, and replicas, that survive the loss of one.</summary>
    public const int SafeCount = 3;

    public required string Name { get; set; }

    public required string Namespace { get; set; }

    public required string ClusterDomain { get; set; }

    public required string ClusterId { get; set; }

    public required int Controllers { get; set; }

    /// <summary>The number of nodes that are only brokers.</summary>
    public int Brokers { get; set; }

    /// <summary>Of each broker.</summary>
    public int Volumes { get; set; } = 1;

    public int RestartGapSeconds { get; set; }

    public bool Dedicated { get; set; }

    public bool Tls { get; set; }

    public bool Auth { get; set; }

    /// <summary>Whether the nodes get variables or files that a hook lacks. Only the hook before an upgrade is told.</summary>
    public bool HasExtras { get; set; }

    public bool OpenRegistry { get; set; }

    /// <summary>Whether the cluster with <see cref="ClusterId"/> comes from the remote store, instead of starting empty.</summary>
    public bool Restore { get; set; }

    /// <summary>What follows the id in the value <c>restoreAs</c>.</summary>
    public string RestoreFlags { get; set; } = "";

    /// <summary>A hash of everything whose change restarts the pods.</summary>
    public string Revision { get; set; } = "";

    /// <summary>Helm's number of the upgrade, so that one with the same values declares them again.</summary>
    public int Upgrade { get; set; }

    public string[] SuperUsers { get; set; } = [];

    public ExternalAccess? External { get; set; }

    public OidcValues? Oidc { get; set; }

    public Dictionary<string, JsonElement> Config { get; set; } = [];

    public Dictionary<string, DeclaredTeam> Teams { get; set; } = [];

    public DeclaredTopic[] Topics { get; set; } = [];

    public DeclaredAcl[] Acls { get; set; } = [];

    public DeclaredQuota[] Quotas { get; set; } = [];

    /// <summary>The terms of each rule for topics, by its name.</summary>
    public Dictionary<string, string> TopicRules { get; set; } = [];

    public int[] NodeIds => [.. Enumerable.Range(0, Controllers), .. Enumerable.Range(FirstBrokerId, Brokers)];

    public int[] BrokerIds => Array.FindAll(NodeIds, IsBroker);

    /// <summary>The replication factor, unless <see cref="Config"/> has another.</summary>
    public int Replicas => Math.Min(BrokerIds.Length, SafeCount);

    public string ServiceHost => $"{Name}.{Namespace}.svc.{ClusterDomain}";

    public string Protocol => (Auth ? "SASL_" : "") + (Tls ? "SSL" : "PLAINTEXT");

    /// <exception cref="ToolException">The text describes no release.</exception>
    public static Release Parse(string json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, Json.Default.Release) ?? throw new JsonException("It is null.");
        }
        catch (JsonException failure)
        {
            throw new ToolException($"The description of the Helm release is invalid: {failure.Message}", failure);
        }
    }

    /// <summary>Tells the versions of the ConfigMap apart.</summary>
    public static string HashOf(string json) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(json)), 0, 8);

    public static bool IsController(int id) => id < FirstBrokerId;

    /// <summary>YAML has numbers and truth values, but settings are text.</summary>
    public static Dictionary<string, string> AsText(Dictionary<string, JsonElement> settings) => SettingTexts.Of(settings);

    /// <exception cref="ToolException">A quota is not a number.</exception>
    public Declaration ToDeclaration()
    {
        var declaration = new Declaration();
        var declarer = new Declarer(declaration);
        Teams.ToList().ForEach(team => declarer.AddTeam(team.Key, team.Value));
        TopicRules.ToList().ForEach(rule => declarer.AddRule(rule.Key, rule.Value));
        Array.ForEach(Topics, declarer.Add);
        Array.ForEach(Acls, declarer.Add);
        Array.ForEach(Quotas, declarer.Add);
        return declaration;
    }

    public bool IsBroker(int id) => !Dedicated || !IsController(id);

    public string PodOf(int id) => IsController(id) ? $"{Name}-node-{id}" : $"{Name}-broker-{id - FirstBrokerId}";

    /// <summary>As kubectl names them.</summary>
    public IEnumerable<string> ClaimsOf(int id) =>
        Enumerable.Range(0, IsBroker(id) ? Volumes : 1).Select(index => $"pvc/{PodFiles.VolumeName(index)}-{PodOf(id)}");

    public string HostOf(int id) => $"{PodOf(id)}.{Name}-pods.{Namespace}.svc.{ClusterDomain}";

    /// <exception cref="ToolException">No pod of this release could have the name.</exception>
    public int IdOf(string pod)
    {
        bool hasOrdinal = int.TryParse(pod.Split('-')[^1], CultureInfo.InvariantCulture, out int ordinal);
        int id = pod == PodOf(ordinal) ? ordinal : ordinal + FirstBrokerId;
        return hasOrdinal && pod == PodOf(id)
            ? id
            : throw new ToolException($"POD_NAME is '{pod}', but the nodes are called {Name}-node-N or {Name}-broker-N.");
    }

    /// <summary>The values that a running cluster cannot change, because restarted nodes would not reach the others.</summary>
    public string[] FixedValuesChangedBy(Release next)
    {
        (string Value, bool Differs)[] values =
        [
            ("dedicated", Dedicated != next.Dedicated),
            (Restore || next.Restore ? "the cluster's id (restoreAs or clusterId)" : "clusterId", ClusterId != next.ClusterId),
            ("clusterDomain", ClusterDomain != next.ClusterDomain),
            ("tls", Tls != next.Tls),
            ("auth", Auth != next.Auth),
        ];
        return [.. values.Where(static value => value.Differs).Select(static value => value.Value)];
    }

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web, UseStringEnumConverter = true)]
    [JsonSerializable(typeof(Release))]
    [JsonSerializable(typeof(PodStatus))]
    [JsonSerializable(typeof(AppliedDeclarations))]
    internal sealed partial class Json : JsonSerializerContext;
}

/// <summary>How clients outside Kubernetes reach each broker. The host may contain <c>{id}</c>.</summary>
internal sealed record ExternalAccess(string Type, string Host, int Port)
{
    public string AddressOf(int id) => $"{Host.Replace("{id}", $"{id}")}:{(Type == "NodePort" ? Port + id : Port)}";
}

/// <summary>Where the console's users sign in, and how the clients' listener checks their tokens.</summary>
internal sealed record OidcValues(string Issuer, string ClientId, string[] Scopes, string PublicUrl, string JwksUrl, string Audience, string UserClaim);
