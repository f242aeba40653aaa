using System.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Jobs;

/// <summary><c>barnabas jobs</c>: the jobs that stay in a share group's queue because they keep failing.</summary>
internal sealed class JobsTool : Tool
{
    internal override string Name => "jobs";

    internal override string Summary => "Lists the jobs of share groups that keep failing, and gives up chosen ones.";

    internal override string[] Examples =>
    [
        "list --bootstrap-server localhost:9092",
        "give-up --bootstrap-server localhost:9092 --group mailers --topic mail --records 0:17 --execute",
    ];

    internal override IEnumerable<Option> Options => [];

    internal override IEnumerable<Tool> Verbs => [new ListJobsVerb(), new GiveUpJobsVerb()];

    internal override Task<int> RunAsync(Invocation run) => throw NoVerb();
}
