using System.CommandLine;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Profiles;

/// <summary><c>barnabas profile list</c>.</summary>
internal sealed class ListProfilesVerb : Tool
{
    internal override string Name => "list";

    internal override string Summary => "Lists the profiles, without their credentials.";

    internal override string[] Examples => [""];

    internal override IEnumerable<Option> Options => [Wide];

    private Option<bool> Wide { get; } = Presenter.WideFlag();

    internal override Task<int> RunAsync(Invocation run)
    {
        var store = new ProfileStore(run.Context.Variables);
        var listing = new Listing("Profiles", "Profile", "Current", "Read Only", "Brokers") { Minor = [] };
        foreach (string name in store.Names)
        {
            var properties = store.Load(name);
            listing.Add(name, name == store.Current, ProfileStore.TakeReadOnly(properties), properties.GetValueOrDefault(Connection.ServersKey));
        }

        run.Results.Show(listing, run.Has(Wide));
        return Task.FromResult(0);
    }
}
