using System.Reflection;

namespace Barnabas.Architecture.Tests.Releases;

/// <summary>The packages offer what their baseline lists, and nothing of how Barnabas works inside.</summary>
public sealed class PublicApiTests
{
    /// <summary>Barnabas.Packages.Tests checks the assembly for Aspire, which the first tier does not build.</summary>
    private static readonly string[] WithPublicTypes =
    [
        "Barnabas.Broker", "Barnabas.Client", "Barnabas.Client.Hosting", "Barnabas.Client.Outbox", "Barnabas.Client.Schemas",
        "Barnabas.Network", "Barnabas.Protocol", "Barnabas.Testing",
    ];

    private static IEnumerable<Assembly> Product =>
        from folder in Directory.GetDirectories(Path.Combine(Repository.Root, "src"))
        let name = Path.GetFileName(folder)
        where name != "Barnabas.Aspire.Hosting"
        select Assembly.Load(name == "Barnabas.Cli" ? "barnabas" : name);

    [Fact]
    public void Only_the_assemblies_for_users_have_public_types() => Assert.Equal(
        WithPublicTypes,
        Product.Where(static assembly => assembly.GetExportedTypes().Length > 0)
            .Select(static assembly => assembly.GetName().Name)
            .Order(StringComparer.Ordinal));

    [Fact]
    public void No_type_is_forwarded_or_obsolete() => Assert.Empty(Product.SelectMany(static assembly => assembly.GetForwardedTypes().Concat(
        assembly.GetExportedTypes().Where(static type => !type.IsByRefLike && type.IsDefined(typeof(ObsoleteAttribute))))));

    [Fact]
    public void What_the_packages_offered_they_still_offer()
    {
        PublicApi today = PublicApi.Of(WithPublicTypes.Select(Assembly.Load));
        Released.Compare("api.txt", today.ToString(), released => ApiBreaks.Between(PublicApi.Parse(released), today));
    }
}
