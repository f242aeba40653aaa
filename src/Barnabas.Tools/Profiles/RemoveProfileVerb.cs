using System.CommandLine;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Profiles;

/// <summary><c>barnabas profile remove</c>.</summary>
internal sealed class RemoveProfileVerb : Tool
{
    internal override string Name => "remove";

    internal override string Summary => "Forgets a profile. The cluster stays as it is.";

    internal override string[] Examples => ["prod"];

    internal override IEnumerable<Option> Options => [];

    internal override IEnumerable<Argument> Arguments => [Profile];

    private Argument<string> Profile { get; } = Flags.Word("profile", "Its name.");

    internal override Task<int> RunAsync(Invocation run)
    {
        new ProfileStore(run.Context.Variables).Remove(run.Get(Profile));
        run.Results.Tell($"Removed profile {run.Get(Profile)}.");
        return Task.FromResult(0);
    }
}
