using System.Text.RegularExpressions;

namespace Barnabas.Tests.Processes;

/// <summary>
/// Data directories as Apache Kafka's storage tool formats them. The tool runs once for each version and kind of node: the files of
/// another such node differ from the first one's by two ids only.
/// </summary>
public static partial class ApacheFormat
{
    /// <param name="version">Of Apache Kafka.</param>
    /// <param name="configuration">The node's server.properties.</param>
    /// <param name="node">Its id.</param>
    /// <param name="directory">Its only data directory.</param>
    public static async Task FormatAsync(string version, string configuration, int node, string directory)
    {
        // From version 4.4 on, only a controller gets the feature levels of a new cluster.
        string kind = File.ReadLines(configuration).Contains("process.roles=broker") ? "broker" : "controller";
        string model = await JavaCache.GetAsync($"formatted-{version}-{kind}", async made =>
        {
            (await Tool.JavaAsync("storage", $"format -t {BrokerProcess.ClusterId} -c {configuration}", version: version)).Succeeded();
            TemporaryDirectory.Copy(directory, made);
        });
        TemporaryDirectory.Copy(model, directory);
        string properties = Path.Combine(directory, "meta.properties");
        // Apache Kafka's ids do not begin with a hyphen.
        string id = $"A{Convert.ToBase64String(Guid.NewGuid().ToByteArray()).Replace('+', '-').Replace('/', '_')[1..22]}";
        File.WriteAllText(properties, DirectoryId().Replace(NodeId().Replace(File.ReadAllText(properties), $"{node}"), id));
    }

    [GeneratedRegex("(?<=^node.id=).*$", RegexOptions.Multiline)]
    private static partial Regex NodeId();

    [GeneratedRegex("(?<=^directory.id=).*$", RegexOptions.Multiline)]
    private static partial Regex DirectoryId();
}
