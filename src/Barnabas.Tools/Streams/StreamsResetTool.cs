using System.CommandLine;
using System.CommandLine.Parsing;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Streams;

/// <summary><c>kafka-streams-application-reset</c>: makes a Kafka Streams application process its input again.</summary>
internal sealed class StreamsResetTool : Tool
{
    private const string DefaultServer = "localhost:9092";

    private readonly Connection _connection = new() { BootstrapServer = ServerFlag() };

    internal override string Name => "streams-application-reset";

    internal override string Summary => "Resets the offsets of a stopped Kafka Streams application, and deletes its internal topics.\n"
        + "This cannot be undone, so start with --dry-run. Delete the local state of every instance afterwards.";

    internal override string[] Examples =>
    [
        "--bootstrap-server localhost:9092 --application-id billing --input-topics orders --dry-run",
        "--bootstrap-server localhost:9092 --application-id billing --input-topics orders --by-duration PT1H",
    ];

    internal override IEnumerable<Option> Options =>
        [.. _connection.All, ConfigFile, ApplicationId, InputTopics, IntermediateTopics, InternalTopics, .. Scenarios, DryRun, Force];

    internal Option<string?> ApplicationId { get; } = Flags.Text("--application-id", "id", "The application.id of the application.");

    internal Option<string[]> InputTopics { get; } = Flags.Texts("--input-topics", "t1,t2", "The topics whose offsets are reset.");

    internal Option<string[]> IntermediateTopics { get; } =
        Flags.Texts("--intermediate-topics", "t1,t2", "Deprecated. Topics that the application writes and reads; it skips to their end.");

    internal Option<string[]> InternalTopics { get; } = Flags.Texts("--internal-topics", "t1,t2", "Deletes only these of the internal topics.");

    internal Option<bool> ToEarliest { get; } = Flags.Switch("--to-earliest", "Resets to the first offset (the default).");

    internal Option<bool> ToLatest { get; } = Flags.Switch("--to-latest", "Resets to the end.");

    internal Option<long?> ToOffset { get; } = Flags.LongNumber("--to-offset", "offset", "Resets to this offset.");

    internal Option<long?> ShiftBy { get; } = Flags.LongNumber("--shift-by", "count", "Moves the offsets forwards, or backwards if negative.");

    internal Option<string?> ToDatetime { get; } = Flags.Text("--to-datetime", "time", "Resets to a time, such as 2026-01-31T12:00:00.000 (UTC).");

    internal Option<string?> ByDuration { get; } = Flags.Text("--by-duration", "duration", "Resets to this long ago, such as PT1H.");

    internal Option<string?> FromFile { get; } = Flags.Text("--from-file", "file", "Resets to the offsets in a file with lines of topic,partition,offset.");

    internal Option<bool> DryRun { get; } = Flags.Switch("--dry-run", "Shows what would be done, and changes nothing.");

    internal Option<bool> Force { get; } = Flags.Switch("--force", "Removes members that have stopped without leaving the group.");

    private Option<string?> ConfigFile { get; } = Flags.Text("--config-file", "file", "The old name of --command-config.");

    private Option[] Scenarios => [ToEarliest, ToLatest, ToOffset, ShiftBy, ToDatetime, ByDuration, FromFile];

    /// <summary>The topics of a flag that may be repeated. A value without any name stays as it is, so that an empty list never means "all topics".</summary>
    internal static string[] TopicsOf(Invocation run, Option<string[]> flag) =>
        [.. run.All(flag).SelectMany(static value => value.Split(',', StringSplitOptions.RemoveEmptyEntries).DefaultIfEmpty(value))];

    /// <summary>Apache Kafka's tool ignores the brokers in the properties. Either choice could delete topics of a cluster that the user did not mean.</summary>
    /// <exception cref="UsageException">The properties name other brokers than the default.</exception>
    internal static void RequireDefaultServer(Dictionary<string, string> properties)
    {
        if (properties.GetValueOrDefault("bootstrap.servers", DefaultServer) is not DefaultServer and var servers)
        {
            throw new UsageException($"--bootstrap-server is missing: its default is {DefaultServer}, but the properties file names {servers}.");
        }
    }

    internal override async Task<int> RunAsync(Invocation run)
    {
        RefuseFlagsAsValues(run);
        string application = run.Require(ApplicationId) is { Length: > 0 } id ? id : throw new UsageException("--application-id is empty.");
        if (Scenarios.Where(run.Has).ToArray() is [var first, _, ..] and [_, .. var others])
        {
            run.Refuse(first.Name, others);
        }

        DeprecatedFlags.Warn(run, (ConfigFile, _connection.CommandConfig));
        if (run.Has(IntermediateTopics))
        {
            run.Context.Error.WriteLine("WARN: `--intermediate-topics` is deprecated and will be removed in a future release");
        }

        var connection = run.Has(ConfigFile) ? _connection.WithCommandConfig(ConfigFile) : _connection;
        var properties = connection.PropertiesOf(run.Parsed);
        if (!run.Has(connection.BootstrapServer) && !run.Has(connection.Profile))
        {
            RequireDefaultServer(properties);
        }

        var admin = await run.OpenAdminAsync(connection).ConfigureAwait(false);
        await using (admin.ConfigureAwait(false))
        {
            return await new ApplicationReset(this, run, admin, application, properties).RunAsync().ConfigureAwait(false);
        }
    }

    /// <summary>With an empty variable, <c>--input-topics $TOPICS --dry-run</c> would name a topic <c>--dry-run</c>, and delete the internal topics.</summary>
    private void RefuseFlagsAsValues(Invocation run)
    {
        string[] names = [.. Options.Select(static option => option.Name)];
        foreach (var (before, token) in run.Parsed.Tokens.Zip(run.Parsed.Tokens.Skip(1)))
        {
            if (token.Type == TokenType.Argument && names.Contains(token.Value))
            {
                throw new UsageException($"{before.Value} needs a value, but is followed by the flag {token.Value}. Nothing was changed.");
            }
        }
    }

    private static Option<string?> ServerFlag()
    {
        var flag = Flags.Text("--bootstrap-server", "host:port", "The brokers to connect to, separated by commas.");
        flag.DefaultValueFactory = static _ => DefaultServer;
        return flag;
    }
}
