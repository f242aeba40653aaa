using System.Collections.Immutable;
using System.CommandLine;
using Barnabas.Broker.Backups;
using Barnabas.Broker.Restoring;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;
using static Barnabas.Broker.Restoring.RestoreWords;

namespace Barnabas.Cli.Restoring;

/// <summary><c>barnabas restore --topic</c>: copies one topic from the backup into a new topic of a running cluster.</summary>
internal sealed class TopicRestore
{
    private const string RetentionMs = "retention.ms";
    private const string MaxAgeMs = "message.timestamp.before.max.ms";

    /// <summary>
    /// While the records are copied, the topic must neither refuse them for their age or a missing key, nor stamp or expire them.
    /// Nobody else chooses that maximum age, so it also marks a copy whose command was killed.
    /// </summary>
    private static readonly Dictionary<string, string> WhileCopying = new()
    {
        ["message.timestamp.type"] = "CreateTime",
        [MaxAgeMs] = $"{long.MaxValue - 1}",
        ["message.timestamp.after.max.ms"] = $"{long.MaxValue}",
        ["max.message.bytes"] = $"{int.MaxValue}",
        ["cleanup.policy"] = "delete",
        ["retention.bytes"] = "-1",
        [RetentionMs] = "-1",
    };

    public Option<string?> Topic { get; } = Flags.Text("--topic", "topic", "Brings back only this topic, into the running cluster.");

    public IEnumerable<Option> Options => [Topic, As];

    private Option<string?> As { get; } = Flags.Text("--as", "topic", "With --topic, the topic to create (default: the same name).");

    public async Task<int> RunAsync(Invocation run, Connection connection, RemoteSegments segments, RestoreRequest request)
    {
        string saved = run.Require(Topic);
        await using AdminClient? admin = request.IsDryRun ? null : await run.OpenAdminAsync(connection).ConfigureAwait(false);
        Guid? liveId = admin is null ? null : await IdOfAsync(admin, saved, run.Cancellation).ConfigureAwait(false);
        TopicCopy copy = await TopicCopy.FindAsync(segments, request, saved, liveId, run.Cancellation).ConfigureAwait(false);
        RestoreText.Show(run.Results, copy);
        if (admin is null)
        {
            run.Results.Tell("This was a dry run, so nothing has changed.");
            return 0;
        }

        if (copy.Damage.Any() && !request.AcceptsLoss)
        {
            throw new ToolException("The store has lost some of the records. Put the objects back, or add --accept-loss.");
        }

        string name = run.Get(As) ?? saved;
        await CreateAsync(run, admin, name, copy).ConfigureAwait(false);
        long records;
        long offsets;
        try
        {
            records = await CopyAsync(run, connection, copy, name).ConfigureAwait(false);
            offsets = await CountOffsetsAsync(admin, name, copy.Topic, run.Cancellation).ConfigureAwait(false);
            await ApplySettingsAsync(admin, name, copy.Topic, run.Cancellation).ConfigureAwait(false);
        }
        catch
        {
            run.Context.Error.WriteLine(Incomplete(name, copy));
            throw;
        }

        run.Results.Tell($"Copied {Count(records, "record")} into {name}. They have new offsets, and no group has a position there.");
        string before = copy.Topic.Settings.GetValueOrDefault(RetentionMs) ?? $"{copy.Point.Cluster.DefaultRetention?.Ms}";
        if (before != "-1")
        {
            run.Results.Tell($"Its {RetentionMs} is -1, because the records have aged since the deletion. It was {before}: set it again.");
        }

        return offsets == records ? 0 : throw new ToolException(
            $"{name} has {Count(offsets, "offset")} instead of {records}. If other clients have written to it meanwhile, old records "
            + "may follow their newer ones, and replace them in a compaction. For an exact copy, choose another name with --as.");
    }

    private static string Incomplete(string name, TopicCopy copy) =>
        $"{name} is incomplete. Delete it, and run the command again with --point {copy.Point.Round}.";

    private static async Task<Guid> IdOfAsync(AdminClient admin, string name, CancellationToken cancellation)
    {
        var topics = await admin.ListTopicsAsync(null, cancellation).ConfigureAwait(false);
        return topics.FirstOrDefault(topic => topic.Name == name)?.Id ?? Guid.Empty;
    }

    private static async Task CreateAsync(Invocation run, AdminClient admin, string name, TopicCopy copy)
    {
        SavedTopic saved = copy.Topic;
        var cluster = await admin.DescribeClusterAsync(null, run.Cancellation).ConfigureAwait(false);
        int wanted = saved.Partitions[0].Replicas.Count;
        int replicas = Math.Min(wanted, cluster.Nodes.Length);
        var topic = new NewTopic(name, saved.Partitions.Count, (short)replicas)
        {
            Configs = saved.Settings.ToImmutableDictionary().SetItems(WhileCopying),
        };
        try
        {
            (await admin.CreateTopicsAsync([topic], null, run.Cancellation).ConfigureAwait(false))[name].EnsureSuccess();
        }
        catch (KafkaException failure) when (failure.Code == ErrorCode.TopicAlreadyExists)
        {
            var resource = ConfigResource.Topic(name);
            var settings = (await admin.DescribeConfigsAsync([resource], null, run.Cancellation).ConfigureAwait(false))[resource];
            string message = settings.IsSuccess && settings.Value.Find(MaxAgeMs)?.Value == WhileCopying[MaxAgeMs]
                ? $"Another restore is filling {name}, or was killed. In that case {Incomplete(name, copy)}"
                : $"The cluster has a topic {name}, and a restore only fills a new one. Choose a name with --as.";
            throw new ToolException(message, failure);
        }

        if (replicas < wanted)
        {
            run.Results.Tell($"{name} gets {Count(replicas, "replica")} instead of {wanted}, because no more brokers are running.");
        }
    }

    private static async Task<long> CountOffsetsAsync(AdminClient admin, string name, SavedTopic saved, CancellationToken cancellation)
    {
        var asked = saved.Partitions.Index().ToDictionary(one => new TopicPartition(name, one.Index), static _ => OffsetSpec.Latest);
        var ends = await admin.ListOffsetsAsync(asked, null, cancellation).ConfigureAwait(false);
        return ends.EnsureSuccess().Values.Sum(static end => end.Offset);
    }

    private static async Task ApplySettingsAsync(AdminClient admin, string name, SavedTopic saved, CancellationToken cancellation)
    {
        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> changes = new()
        {
            [ConfigResource.Topic(name)] =
            [
                .. from key in WhileCopying.Keys
                   where key != RetentionMs
                   select saved.Settings.TryGetValue(key, out string? value) ? ConfigAlteration.Set(key, value) : ConfigAlteration.Delete(key),
            ],
        };
        (await admin.IncrementalAlterConfigsAsync(changes, null, cancellation).ConfigureAwait(false)).EnsureSuccess();
    }

    private static async Task<long> CopyAsync(Invocation run, Connection connection, TopicCopy copy, string name)
    {
        var options = await connection.ProducerOptionsAsync(connection.PropertiesOf(run.Parsed), run.Parsed, run.Context, run.Cancellation)
            .ConfigureAwait(false);
        await using var appender = new TopicAppender(options, name, run.Cancellation);
        using var progress = new RestoreProgress(run, static offsets => Count(offsets, "offset"));
        long[] starts = [.. copy.Partitions.Select(static partition => partition.Start)];
        await foreach (var (partition, batch) in copy.ReadCommittedAsync(progress.Show).ConfigureAwait(false))
        {
            await appender.AppendAsync(partition, batch, starts[partition]).ConfigureAwait(false);
        }

        await appender.FlushAsync().ConfigureAwait(false);
        return appender.Records;
    }
}
