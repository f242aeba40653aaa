using System.CommandLine;
using System.Text.RegularExpressions;
using Barnabas.Client.Administration;
using Barnabas.Client.Configuration;
using Barnabas.Protocol.Copying;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Mirroring.Clusters;
using Barnabas.Tools.Running;
using Barnabas.Tools.Topics;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Tools.Mirroring.Verbs;

/// <summary>The flags that the commands of <c>barnabas mirror</c> share, and how they reach the clusters.</summary>
internal abstract class MirrorVerb : Tool
{
    protected const string NotCopied = "Users, ACLs and quotas are not mirrored. 'barnabas mirror access' copies ACLs and quotas, and lists the users to create.";

    private const int MaxLines = 20;

    protected MirrorVerb(MirrorEnvironment environment)
    {
        Environment = environment;
        Connection = new Connection { HasDefaults = true, OnlyReads = OnlyReads };
    }

    protected MirrorEnvironment Environment { get; }

    protected IEnumerable<Option> DestinationFlags => [.. Connection.All, Topics, Exclude];

    protected IEnumerable<Option> ClusterFlags => [.. Connection.All, Source, SourceProfile];

    protected IEnumerable<Option> BothFlags => [.. ClusterFlags, Topics, Exclude];

    protected Option<string[]> Accept { get; init; } = Flags.Texts(
        "--accept", "difference", "Accepts a difference: records, replicas or offsets, optionally followed by :TOPIC or, for offsets, :GROUP. May be repeated.");

    protected virtual string[] AcceptableKinds => ["records", "replicas", "offsets"];

    protected Option<string?> Throttle { get; } = Flags.Text("--throttle", "rate", "Bytes per second to read from the source, such as 50MB (default: no limit).");

    /// <summary>The pattern if <c>--topics</c> is missing; null if the flag is required.</summary>
    protected virtual string? DefaultTopics => null;

    private Connection Connection { get; }

    private Option<string?> Topics { get; } = Flags.Text(
        "--topics", "pattern", "A regular expression for whole topic names, or names separated by commas. It never matches names that begin with __.");

    private Option<string?> Exclude { get; } = Flags.Text("--exclude", "pattern", "Leaves out these topics, in the same form as --topics.");

    private Option<string?> Source { get; } = Flags.Text("--source", "file", "The client properties for the cluster to copy, including bootstrap.servers.");

    private Option<string?> SourceProfile { get; } = Flags.Text("--source-profile", "profile", "The saved profile of the cluster to copy, instead of --source.");

    internal sealed override async Task<int> RunAsync(Invocation run)
    {
        string pattern = DefaultTopics is null ? run.Require(Topics) : run.Get(Topics) ?? DefaultTopics;
        Regex topics = TopicSelection.Expression(Topics.Name, TopicSelection.WithLiteralNames(pattern));
        Regex? excluded = run.Get(Exclude) is { } names ? TopicSelection.Expression(Exclude.Name, TopicSelection.WithLiteralNames(names)) : null;
        string[] accepted = run.Has(Accept) ? [.. run.All(Accept)] : [];
        if (Array.Find(accepted, value => !AcceptableKinds.Contains(value.Split(':')[0])) is { } unknown)
        {
            throw new UsageException($"{Accept.Name} is '{unknown}', but only these can be accepted: {string.Join(", ", AcceptableKinds)}.");
        }

        CheckFlags(run);
        await using IMirrorDestination destination = Environment.Destination
            ?? new DestinationClient(Quiet(await Connection.AdminOptionsAsync(run.Parsed, run.Context, run.Cancellation).ConfigureAwait(false)), run.Cancellation);
        var session = new MirrorSession(
            destination,
            name => !name.StartsWith("__", StringComparison.Ordinal) && topics.IsMatch(name) && excluded?.IsMatch(name) != true,
            Environment.Clock ?? new MirrorClock(run.Context.Time),
            Environment.Timing,
            run.Cancellation);
        return await RunAsync(run, session with { Accepted = accepted }).ConfigureAwait(false);
    }

    /// <summary>Keeps a report about thousands of partitions readable.</summary>
    protected static IReadOnlyList<string> Few(IEnumerable<string> lines)
    {
        string[] all = [.. lines];
        return all.Length <= MaxLines ? all : [.. all[..MaxLines], $"And {all.Length - MaxLines} more."];
    }

    protected static void Warn(Invocation run, IEnumerable<string> lines)
    {
        foreach (string line in Few(lines))
        {
            run.Context.Error.WriteLine(line);
        }
    }

    /// <summary>Prints the accepted differences, and fails with the others and a conclusion.</summary>
    protected static void RequireNone(Invocation run, IEnumerable<MirrorDifference> differences, params string[] conclusion)
    {
        var isAccepted = differences.ToLookup(static difference => difference.IsAccepted, static difference => difference.Message);
        Warn(run, isAccepted[true]);
        if (isAccepted.Contains(false))
        {
            throw new ToolException([.. Few(isAccepted[false]), .. conclusion]);
        }
    }

    protected abstract Task<int> RunAsync(Invocation run, MirrorSession session);

    /// <summary>Whether the destination may be a read-only profile.</summary>
    protected abstract bool OnlyReads(ParseResult parsed);

    /// <summary>Refuses bad flags before any cluster is contacted.</summary>
    protected virtual void CheckFlags(Invocation run)
    {
    }

    protected async Task<IMirrorSource> OpenSourceAsync(Invocation run)
    {
        if (Environment.Source is { } given)
        {
            return given;
        }

        run.RequireOneOf(Source, SourceProfile);
        string name = run.Get(Source) ?? run.Get(SourceProfile)!;
        var properties = run.Has(Source) ? ClientSettings.Load(Source.Name, name) : new ProfileStore(run.Context.Variables).Load(name);
        _ = ProfileStore.TakeReadOnly(properties);
        if (!properties.ContainsKey(Connection.ServersKey))
        {
            throw new UsageException($"{name} has no {Connection.ServersKey}. Set that key to the brokers of the source cluster.");
        }

        var options = AdminOptions.FromProperties(Connection.KeysOf(ClientKind.Admin, properties), run.Context.Logging) with
        {
            Logging = run.Context.Logging,
            Time = run.Context.Time,
        };
        return await BrokerProbe.FindErrorAsync(options, run.Cancellation).ConfigureAwait(false) is { } reason
            ? throw new ToolException($"No broker of the source answers at {options.BootstrapServers} ({reason}).")
            : new SourceClient("source", Quiet(options), run.Cancellation);
    }

    /// <summary>The commands report each error once, whereas the client would log every retry.</summary>
    private static AdminOptions Quiet(AdminOptions options) => options with { Logging = NullLoggerFactory.Instance };
}
