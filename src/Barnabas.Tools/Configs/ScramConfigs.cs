using System.Globalization;
using System.Text.RegularExpressions;
using Barnabas.Client.Administration.Security;
using Barnabas.Tools.CommandLine;

namespace Barnabas.Tools.Configs;

/// <summary>
/// Reads and writes SCRAM credentials in the form of Kafka's tool: <c>SCRAM-SHA-256=[iterations=8192,password=secret]</c>. Stateless.
/// </summary>
internal static partial class ScramConfigs
{
    private const int StandardIterations = 4096;
    private const int MinIterations = 4096;

    private static readonly Dictionary<string, ScramMechanism> ByName = new(StringComparer.Ordinal)
    {
        ["SCRAM-SHA-256"] = ScramMechanism.Sha256,
        ["SCRAM-SHA-512"] = ScramMechanism.Sha512,
    };

    public static IReadOnlyCollection<string> Mechanisms => ByName.Keys;

    public static bool IsMechanism(string key) => ByName.ContainsKey(key);

    public static string NameOf(ScramMechanism mechanism) => ByName.FirstOrDefault(pair => pair.Value == mechanism).Key ?? "UNKNOWN";

    /// <exception cref="UsageException">A credential does not have this form, or has too few iterations.</exception>
    public static ScramAlteration[] Alterations(string user, ConfigChange change) =>
    [
        .. change.Deleted.Select(mechanism => ScramAlteration.Delete(user, ByName[mechanism])),
        .. change.Added.Select(pair => Upsert(user, pair.Key, pair.Value)),
    ];

    private static ScramAlteration Upsert(string user, string mechanism, string text)
    {
        var match = Credential().Match(text);
        if (!match.Success)
        {
            throw new UsageException($"The credential for {mechanism} is not [iterations=n,password=…].");
        }

        string given = match.Groups["iterations"].Value;
        int iterations = given is "" or "-1" ? StandardIterations : int.Parse(given, CultureInfo.InvariantCulture);
        return iterations >= MinIterations
            ? ScramAlteration.Upsert(user, ByName[mechanism], match.Groups["password"].Value, iterations)
            : throw new UsageException($"Iterations {iterations} is less than the minimum {MinIterations} required for {mechanism}.");
    }

    [GeneratedRegex(@"^(?:iterations=(?<iterations>-?[0-9]{0,9}),)?password=(?<password>.*?)(?:, ?iterations=(?<iterations>-?[0-9]{1,9}))?\z", RegexOptions.Singleline)]
    private static partial Regex Credential();
}
