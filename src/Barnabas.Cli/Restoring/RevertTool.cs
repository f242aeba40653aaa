using System.CommandLine;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Restoring;

/// <summary><c>barnabas revert</c>.</summary>
internal sealed class RevertTool : Tool
{
    internal override string Name => "revert";

    internal override string Summary => "Returns the keys of a compacted topic to their earlier values from the backup, by appending records.";

    internal override string[] Examples =>
    [
        "prices --config config/server.properties --since 2h --dry-run",
        "prices --config config/server.properties --since 2026-03-02T09:14 --until 2026-03-02T09:40",
    ];

    internal override IEnumerable<Option> Options => Revert.All;

    internal override IEnumerable<Argument> Arguments => [Topic];

    private Argument<string> Topic { get; } = Flags.Word("topic", "Its name, which is never a pattern.");

    private RevertFlags Revert { get; } = new();

    internal override string RightsOf(Invocation run) => $"Read and Write on the topic {run.Get(Topic)}";

    internal override Task<int> RunAsync(Invocation run) => new RevertRun(run, Revert, run.Get(Topic)).RunAsync();
}
