using System.Xml.Linq;

namespace Barnabas.Packages.Tests;

/// <summary>The examples of the manual that need other packages: NUnit, MSTest and <c>WebApplicationFactory</c>.</summary>
public sealed class TestFrameworkTests(PackedPackages packages)
{
    [Theory]
    [InlineData("first-service", "Shop/Program.cs")]
    [InlineData("first-service", "Shop.Tests/OrderEndpointTests.cs")]
    [InlineData("test-frameworks", "Shop.Tests/WithMSTest.cs")]
    [InlineData("test-frameworks", "Shop.Tests/WithNUnit.cs")]
    [InlineData("totals", "Totals/Program.cs")]
    [InlineData("totals", "Totals.Tests/TotalTests.cs")]
    public void Guide_shows_the_file_that_runs(string page, string file) =>
        Assert.Contains($"```cs\n{Repository.Read("tests/packages/" + file)}```\n", Repository.Read($"docs/develop/{page}.md"), StringComparison.Ordinal);

    [Theory]
    [InlineData("Shop", 3)]
    [InlineData("Totals", 1)]
    public async Task Examples_pass_with_dotnet_test(string program, int tests)
    {
        using TemporaryDirectory results = new();
        packages.Copy(program);
        await packages.MakeAsync($"{program}.Tests", "test", "--logger", "trx", "--results-directory", results.Path);

        // An adapter that finds no test is not an error to dotnet test.
        IEnumerable<string> outcomes = XDocument.Load(Assert.Single(Directory.GetFiles(results.Path, "*.trx"))).Descendants()
            .Where(static element => element.Name.LocalName == "UnitTestResult").Select(static result => result.Attribute("outcome")!.Value);
        Assert.Equal(Enumerable.Repeat("Passed", tests), outcomes);
    }
}
