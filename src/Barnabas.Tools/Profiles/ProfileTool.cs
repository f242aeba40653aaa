using System.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Profiles;

/// <summary><c>barnabas profile</c>: remembers clusters. Kafka has no such tool.</summary>
internal sealed class ProfileTool : Tool
{
    internal override string Name => "profile";

    internal override string Summary => "Saves clusters' addresses and credentials under a name.";

    internal override string[] Examples =>
    [
        "add prod --bootstrap-server kafka:9093 --command-config prod.properties",
        "use prod",
    ];

    internal override IEnumerable<Option> Options => [];

    internal override IEnumerable<Tool> Verbs =>
        [new AddProfileVerb(), new UseProfileVerb(), new UnsetProfileVerb(), new ListProfilesVerb(), new RemoveProfileVerb()];

    internal override Task<int> RunAsync(Invocation run) => throw NoVerb();
}
