using System.CommandLine;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.Measuring;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Kubernetes;

/// <summary>What <c>helm test</c> runs. It connects as applications do, through the Service and the clients' listener.</summary>
internal sealed class RoundTripTool : Tool
{
    private const string Topic = "barnabas-helm-test";

    internal override string Name => "test";

    internal override string Summary => $"Writes a record to the topic {Topic}, and reads it.";

    internal override string[] Examples => [""];

    internal override IEnumerable<Option> Options => [];

    internal override async Task<int> RunAsync(Invocation run)
    {
        var files = new PodFiles();
        Release release = files.ReadRelease();
        var properties = files.ClientProperties(release, $"{release.ServiceHost}:{Release.ClientPort}", "SCRAM-SHA-512");
        await using var admin = new AdminClient(AdminOptions.FromProperties(properties, run.Context.Logging));
        var created = await admin.CreateTopicsAsync([new NewTopic(Topic, 1)], null, run.Cancellation).ConfigureAwait(false);
        if (created[Topic].Error?.Code != ErrorCode.TopicAlreadyExists)
        {
            created.EnsureSuccess();
        }

        var producer = ProducerOptions.FromProperties(properties, run.Context.Logging);
        var consumer = ConsumerOptions.FromProperties(properties, run.Context.Logging);
        var trip = new LatencyRun(run, new LatencyPlan(Topic, Records: 1, Acks: "all", Bytes: 100));
        await new HookRun(run).RetryAsync(() => trip.RunAsync(producer, consumer)).ConfigureAwait(false);
        run.Results.Tell("Wrote a record and read it.");
        return 0;
    }
}
