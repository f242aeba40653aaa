using System.CommandLine;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Profiles;

/// <summary><c>barnabas profile use</c>.</summary>
internal sealed class UseProfileVerb : Tool
{
    internal override string Name => "use";

    internal override string Summary => "Makes a profile the one that commands use without --profile.";

    internal override string[] Examples => ["prod"];

    internal override IEnumerable<Option> Options => [];

    internal override IEnumerable<Argument> Arguments => [Profile];

    private Argument<string> Profile { get; } = Flags.Word("profile", "Its name.");

    internal override Task<int> RunAsync(Invocation run)
    {
        new ProfileStore(run.Context.Variables).Use(run.Get(Profile));
        run.Results.Tell($"The current profile is {run.Get(Profile)}.");
        return Task.FromResult(0);
    }
}
