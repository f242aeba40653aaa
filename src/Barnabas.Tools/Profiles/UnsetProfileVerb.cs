using System.CommandLine;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Profiles;

/// <summary><c>barnabas profile unset</c>.</summary>
internal sealed class UnsetProfileVerb : Tool
{
    internal override string Name => "unset";

    internal override string Summary => $"Returns to {Connection.DefaultServers}, and keeps all profiles.";

    internal override string[] Examples => [""];

    internal override IEnumerable<Option> Options => [];

    internal override Task<int> RunAsync(Invocation run)
    {
        new ProfileStore(run.Context.Variables).Unset();

        // An environment variable may still name another cluster.
        var connection = Connection.ForReading();
        connection.Profile.Variables = run.Context.Variables;
        run.Results.Tell($"There is no current profile. Commands use {connection.NameOf(run.Parsed)}.");
        return Task.FromResult(0);
    }
}
