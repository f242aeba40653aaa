using Barnabas.Broker.Configuration;
using Barnabas.Cli.Server;

namespace Barnabas.Cli.Processes;

/// <summary>A running broker or ZooKeeper server, as its command line describes it. Immutable.</summary>
/// <param name="Id">The process id, which another process may have once this one has exited.</param>
/// <param name="Started">When it started, in the unit of its <see cref="ProcessTable"/>. Together with the id, this identifies the process.</param>
/// <param name="Kind">The kind of server.</param>
/// <param name="File">The canonical path of its configuration file; null if it has none.</param>
/// <param name="Options">Its other arguments.</param>
internal sealed record ServerProcess(int Id, long Started, ServerKind Kind, string? File, IReadOnlyList<string> Options)
{
    private const string Override = "--override";

    /// <summary>On Windows, the name of the event that stops it.</summary>
    public string? StopEvent { get; init; }

    /// <summary>Returns null unless the arguments run a server in that very process.</summary>
    /// <param name="id">The process id.</param>
    /// <param name="started">When it started.</param>
    /// <param name="arguments">The command line without the executable.</param>
    /// <param name="directory">Its working directory.</param>
    public static ServerProcess? Parse(int id, long started, string[] arguments, string directory)
    {
        if (arguments is ["run-class", .. var named] && RunClassArguments.Parse(named) is { IsDaemon: false } run)
        {
            arguments = KafkaClasses.CommandLine(run.Rest, out _) ?? [];
        }

        // With --daemon, the process only waits for the server that it has started.
        if (arguments is not ["server" or "zookeeper", "start", .. var rest] || rest.Any(Daemon.Flags.Contains))
        {
            return null;
        }

        string? file = rest.Where((word, i) => !word.StartsWith('-') && (i == 0 || rest[i - 1] != Override)).FirstOrDefault();
        var kind = arguments[0] == ServerKind.Broker.Command ? ServerKind.Broker : ServerKind.ZooKeeper;
        return new(id, started, kind, file is null ? null : CanonicalPath.Of(Path.Combine(directory, file)), [.. rest.Where(word => word != file)]);
    }

    public bool HasFile(string path) => string.Equals(File, CanonicalPath.Of(path), CanonicalPath.Comparison);

    /// <summary>The value of a broker's key, from its last <c>--override</c>, its file, or the defaults of a broker without a file.</summary>
    public string? Setting(string key)
    {
        string? overridden = Overridden(key);
        if (overridden is not null || Options.Contains("--container"))
        {
            return overridden;
        }

        if (File is null)
        {
            Dictionary<string, string> defaults = [];
            SingleNodeDefaults.AddTo(defaults);
            return (key == "node.id" ? Overridden("broker.id") : null) ?? defaults.GetValueOrDefault(key);
        }

        try
        {
            return PropertiesReader.ReadFile(File).GetValueOrDefault(key);
        }
        catch (ConfigurationException)
        {
            // The file was deleted after the start. A broker whose settings are unknown matches no filter.
            return null;
        }
    }

    private string? Overridden(string key) => Options
        .Select(static word => word.StartsWith(Override, StringComparison.Ordinal) && word.Length > Override.Length ? word[(Override.Length + 1)..] : word)
        .Select(static word => word.Split('=', 2, StringSplitOptions.TrimEntries))
        .LastOrDefault(pair => pair.Length == 2 && pair[0] == key)?[1];
}
