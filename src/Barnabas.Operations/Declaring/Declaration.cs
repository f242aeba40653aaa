using Barnabas.Client.Administration.Security;
using Barnabas.Client.Administration.Topics;

namespace Barnabas.Operations.Declaring;

/// <summary>What a cluster should have, with teams and units expanded. Owned by one task.</summary>
internal sealed class Declaration
{
    /// <summary>Their settings are in <see cref="Settings"/>.</summary>
    public Dictionary<string, NewTopic> Topics { get; } = [];

    public HashSet<string> DeletedTopics { get; } = [];

    /// <summary>Of each topic, and of <see cref="SettingsPlan.Cluster"/>, which has the rules.</summary>
    public Dictionary<string, Dictionary<string, string>> Settings { get; } = new() { [SettingsPlan.Cluster] = [] };

    /// <summary>By the subjects of <see cref="QuotaPlan"/>.</summary>
    public Dictionary<string, Dictionary<string, string>> Quotas { get; } = [];

    public HashSet<AclBinding> Acls { get; } = [];

    public Dictionary<string, DeclaredUser> Users { get; } = [];

    /// <summary>Whether nothing is declared that needs a right on the cluster.</summary>
    public bool HasOnlyTopics => Settings[SettingsPlan.Cluster].Count + Quotas.Count + Acls.Count + Users.Count == 0;
}

/// <summary>A SCRAM user. No record, because its text would show the password. Immutable.</summary>
/// <param name="password">Null leaves the password alone. A new credential then gets a random one.</param>
/// <param name="mechanisms">Null means those that the user has, or else SHA-512.</param>
/// <param name="iterations">Null means those that the user has, or else the fewest.</param>
internal sealed class DeclaredUser(string? password, ScramMechanism[]? mechanisms = null, int? iterations = null)
{
    public const int MinIterations = 4096, MaxIterations = 16384;

    public string? Password => password;

    /// <summary>Whether the file names a password that a dry run could not find.</summary>
    public bool IsPasswordUnknown { get; init; }

    /// <summary>Whether the file names a password.</summary>
    public bool HasPassword => password is not null || IsPasswordUnknown;

    public int? Iterations => iterations;

    public static string NameOf(ScramMechanism mechanism) => mechanism == ScramMechanism.Sha256 ? "SCRAM-SHA-256" : "SCRAM-SHA-512";

    public ScramMechanism[] MechanismsFor(ScramMechanism[] present) => mechanisms ?? (present is [] ? [ScramMechanism.Sha512] : present);
}

/// <summary>What was declared earlier, and is therefore taken back once it is no longer declared.</summary>
internal sealed record Ownership(OwnedSetting[] Settings, OwnedSetting[] Quotas, AclBinding[] Acls, string[] Users);
