using System.CommandLine;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Kubernetes;

/// <summary><c>barnabas kubernetes</c>: the commands that the Helm chart runs in its pods.</summary>
/// <param name="findError">Says why the nodes of a release would refuse their settings, or returns null.</param>
internal sealed class KubernetesTool(Func<Release, PodFiles, Task<string?>> findError) : Tool
{
    internal override string Name => "kubernetes";

    internal override string Summary => "Runs the hooks of the Helm chart, inside its pods.";

    internal override string[] Examples => ["test"];

    internal override IEnumerable<Option> Options => [];

    internal override IEnumerable<Tool> Subtools =>
        [new PrepareTool(findError), new FinishTool(), new WaitTool(), new PreStopTool(), new RoundTripTool()];

    internal override Task<int> RunAsync(Invocation run) =>
        throw new UsageException("A command is missing: prepare, finish, wait, pre-stop or test.");
}
