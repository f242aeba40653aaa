using System.CommandLine;
using Barnabas.Protocol.Wire;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Storage;

/// <summary><c>kafka-storage random-uuid</c>.</summary>
internal sealed class RandomUuidTool : Tool
{
    internal override string Name => "random-uuid";

    internal override string Summary => "Generates an id for a new cluster.";

    internal override string[] Examples => [""];

    internal override IEnumerable<Option> Options => [];

    internal override Task<int> RunAsync(Invocation run)
    {
        string id = KafkaUuid.ToText(KafkaUuid.Create(run.Context.Random));
        run.Results.Show(new Listing("Uuid", "Uuid").Add(id), writer => writer.WriteLine(id));
        return Task.FromResult(0);
    }
}
