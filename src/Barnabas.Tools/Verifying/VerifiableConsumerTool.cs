using System.CommandLine;
using System.Globalization;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Verifying;

/// <summary><c>kafka-verifiable-consumer</c>: reads as a member of a group and prints every event, for tests of a cluster.</summary>
internal sealed class VerifiableConsumerTool : Tool
{
    private const string Classic = "classic";
    private const string Consumer = "consumer";

    internal override string Name => "verifiable-consumer";

    internal override string Summary => "Reads as a member of a group, and prints what it reads, commits and is assigned as one JSON object per line.";

    internal override string[] Examples =>
    [
        "--bootstrap-server localhost:9092 --topic numbers --group-id checkers --max-messages 1000",
        "--bootstrap-server localhost:9092 --topic numbers --group-id checkers --group-protocol consumer --verbose",
    ];

    internal override IEnumerable<Option> Options =>
    [
        Topic, GroupId, GroupInstanceId, GroupProtocol, GroupRemoteAssignor, AssignmentStrategy, MaxMessages, SessionTimeout, Verbose, EnableAutocommit, ResetPolicy,
        .. Connection.All, OldConfig,
    ];

    private Connection Connection { get; } = new() { CommandConfig = Flags.Text("--command-config", "file", "A file of consumer properties; flags override it.") };

    private Option<string?> Topic { get; } = Flags.Text("--topic", "topic", "What is read.");

    private Option<string?> GroupId { get; } = Flags.Text("--group-id", "group", "The group to be a member of.");

    private Option<string?> GroupInstanceId { get; } = Flags.Text("--group-instance-id", "id", "Joins as a static member with this instance id.");

    private Option<string?> GroupProtocol { get; } = Flags.Text("--group-protocol", "protocol", "classic or consumer (default: classic).");

    private Option<string?> GroupRemoteAssignor { get; } = Flags.Text("--group-remote-assignor", "name", "The broker's assignor, in the consumer protocol.");

    private Option<string?> AssignmentStrategy { get; } = Flags.Text("--assignment-strategy", "class", "The assignor, in the classic protocol (default: org.apache.kafka.clients.consumer.RangeAssignor).");

    private Option<long?> MaxMessages { get; } = Flags.LongNumber("--max-messages", "n", "Stops after this many records; -1 runs until SIGTERM or Ctrl-C (default: -1).");

    private Option<int?> SessionTimeout { get; } = Flags.Number("--session-timeout", "ms", "session.timeout.ms, in the classic protocol.");

    private Option<bool> Verbose { get; } = Flags.Switch("--verbose", "Prints each record, too.");

    private Option<bool> EnableAutocommit { get; } = Flags.Switch("--enable-autocommit", "Enables auto-commit; those commits are not printed.");

    private Option<string?> ResetPolicy { get; } = Flags.Text("--reset-policy", "policy", "Where to begin without a committed offset: earliest, latest or none (default: earliest).");

    private Option<string?> OldConfig { get; } = Flags.Text("--consumer.config", "file", "Deprecated: --command-config is the newer name.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        string topic = run.Require(Topic);
        DeprecatedFlags.Warn(run, (OldConfig, Connection.CommandConfig));
        var options = await Connection.ConsumerOptionsAsync(Properties(run), run.Parsed, run.Context, run.Cancellation).ConfigureAwait(false);
        return await new VerifiableConsumerRun(run, topic, run.Get(MaxMessages) ?? -1, commits: !run.Has(EnableAutocommit), run.Has(Verbose)).RunAsync(options).ConfigureAwait(false);
    }

    private Dictionary<string, string> Properties(Invocation run)
    {
        var properties = Connection.PropertiesOf(run.Parsed, OldConfig);
        properties.Remove("key.deserializer");
        properties.Remove("value.deserializer");
        string protocol = run.Get(GroupProtocol)?.ToLowerInvariant() ?? Classic;
        properties["group.protocol"] = protocol;
        switch (protocol)
        {
            case Classic:
                properties["partition.assignment.strategy"] = run.Get(AssignmentStrategy) ?? "org.apache.kafka.clients.consumer.RangeAssignor";
                Set(properties, "session.timeout.ms", run.Get(SessionTimeout)?.ToString(CultureInfo.InvariantCulture));
                break;
            case Consumer:
                run.Refuse("the consumer protocol: the broker sets it", SessionTimeout);
                Set(properties, "group.remote.assignor", run.Get(GroupRemoteAssignor));
                break;
            default:
                throw new UsageException($"--group-protocol is '{protocol}'; it is classic or consumer.");
        }

        properties["group.id"] = run.Require(GroupId);
        Set(properties, "group.instance.id", run.Get(GroupInstanceId));
        properties["enable.auto.commit"] = run.Has(EnableAutocommit) ? "true" : "false";
        properties["auto.offset.reset"] = run.Get(ResetPolicy) ?? "earliest";
        return properties;
    }

    private static void Set(Dictionary<string, string> properties, string key, string? value)
    {
        if (value is not null)
        {
            properties[key] = value;
        }
    }
}
