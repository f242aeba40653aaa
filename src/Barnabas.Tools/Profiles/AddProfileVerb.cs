using System.CommandLine;
using Barnabas.Client.Clusters;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Profiles;

/// <summary><c>barnabas profile add</c>.</summary>
internal sealed class AddProfileVerb : Tool
{
    internal override string Name => "add";

    internal override string Summary => "Saves a cluster, in a file that only you can read.";

    internal override string[] Examples => ["prod --bootstrap-server kafka:9093 --command-config prod.properties"];

    internal override IEnumerable<Option> Options => [Connection.BootstrapServer, Connection.CommandConfig, ReadOnly];

    internal override IEnumerable<Argument> Arguments => [Profile];

    private Connection Connection { get; } = new() { WaitMs = static _ => 0 };

    private Argument<string> Profile { get; } = Flags.Word("name", "Letters, digits, - and _.");

    private Option<bool> ReadOnly { get; } = Flags.Switch("--read-only", "Refuses commands that can change this cluster.");

    internal override Task<int> RunAsync(Invocation run)
    {
        var properties = run.Get(Connection.CommandConfig) is { } file ? Load(file) : [];
        if (run.Has(Connection.BootstrapServer) || !properties.ContainsKey(Connection.ServersKey))
        {
            properties[Connection.ServersKey] = run.Require(Connection.BootstrapServer);
        }

        BootstrapAddresses.Parse(properties[Connection.ServersKey]);
        if (run.Has(ReadOnly))
        {
            properties[ProfileStore.ReadOnlyKey] = "true";
        }

        string name = run.Get(Profile);
        string path = new ProfileStore(run.Context.Variables).Add(name, properties);
        run.Results.Tell($"Saved {path}", $"Switch to it with: barnabas profile use {name}");
        return Task.FromResult(0);
    }

    /// <summary>A profile is used from every directory, so the paths of its certificates become absolute.</summary>
    private Dictionary<string, string> Load(string file)
    {
        var properties = ClientSettings.Load(Connection.CommandConfig.Name, file);
        foreach (var (key, path) in properties.Where(static pair => pair.Key.EndsWith(".location", StringComparison.Ordinal)).ToArray())
        {
            if (Array.Find([path.Trim(), Path.Combine(Path.GetDirectoryName(file) ?? "", path.Trim())], File.Exists) is { } found)
            {
                properties[key] = Path.GetFullPath(found);
            }
        }

        return properties;
    }
}
