using System.ComponentModel;
using System.Reflection;
using System.Text.Json;
using Barnabas.Broker;
using Barnabas.Broker.Requests;

namespace Barnabas.Architecture.Tests.Releases;

/// <summary>Programs keep working: what the packages of the last release offer is there today.</summary>
public sealed class PublicApiTests
{
    public static TheoryData<string> Packages()
    {
        using JsonDocument packed = JsonDocument.Parse(Repository.Read("Packages.slnf"));
        return [.. packed.RootElement.GetProperty("solution").GetProperty("projects").EnumerateArray().Select(project => Path.GetFileNameWithoutExtension(project.GetString()!.Replace('\\', '/')))
            // The package of the tool offers commands, no library. Barnabas.Packages.Tests checks the one for Aspire.
            .Where(static name => name is not ("Barnabas.Cli" or "Barnabas.Aspire.Hosting"))];
    }

    /// <summary>They became public by accident, and go on working; a new one is internal.</summary>
    [Fact]
    public void Handlers_of_requests_are_marked_as_ours() => Assert.All(
        typeof(KafkaBroker).Assembly.GetExportedTypes().Where(type => type is { IsAbstract: false } && type.IsAssignableTo(typeof(IApiHandler))),
        type => Assert.Equal(("BARNABAS001", EditorBrowsableState.Never), (type.GetCustomAttribute<ObsoleteAttribute>()?.DiagnosticId, type.GetCustomAttribute<EditorBrowsableAttribute>()?.State)));

    [Theory]
    [InlineData("Barnabas.Coordination")]
    [InlineData("Barnabas.Metadata")]
    [InlineData("Barnabas.Raft")]
    [InlineData("Barnabas.Storage")]
    public void Below_the_broker_only_the_disk_is_meant_for_users(string package) => Assert.DoesNotContain(
        Assembly.Load(package).GetExportedTypes(),
        type => type is { IsNested: false, Namespace: not "Barnabas.Storage.Disk" } && type.GetCustomAttribute<ObsoleteAttribute>()?.DiagnosticId != "BARNABAS001");

    [Theory]
    [MemberData(nameof(Packages))]
    public void What_a_package_offered_it_still_offers(string package)
    {
        PublicApi today = PublicApi.Of(Assembly.Load(package));
        Released.Compare($"api/{package}.txt", today.ToString(), released => ApiBreaks.Between(PublicApi.Parse(released), today));
    }
}
