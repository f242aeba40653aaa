using System.Text.RegularExpressions;
using Barnabas.Tests.Processes;

namespace Barnabas.Packages.Tests;

/// <summary>
/// The last release's shop, and its examples that need other people's packages, work with today's packages. Each is built
/// by today's project file. <see cref="Promise"/> lists the deliberate breaks.
/// </summary>
public sealed class ReleasedProjectTests(PackedPackages packages) : IDisposable
{
    private static readonly string UserCache = Environment.GetEnvironmentVariable("NUGET_PACKAGES")
        ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");

    private readonly TemporaryDirectory _work = new();

    public void Dispose() => _work.Dispose();

    /// <summary>With the release's own style rules, which make an unnecessary using an error.</summary>
    [Fact]
    public async Task Shop_runs()
    {
        await CopyAsync("EarlierShop", ".editorconfig", "samples/Shop");

        await DotNetAsync("EarlierShop", "build");

        await ShopProcess.CheckAsync(_work.Combine("made", "EarlierShop.dll"));
    }

    [Fact]
    public async Task First_service_and_the_examples_of_test_frameworks_pass()
    {
        await CopyAsync("Shop", "tests/packages/Shop");
        await CopyAsync("Shop.Tests", "tests/packages/Shop.Tests");

        await DotNetAsync("Shop.Tests", "test", "--logger", "trx", "--results-directory", _work.Path);

        string results = await File.ReadAllTextAsync(Assert.Single(Directory.GetFiles(_work.Path, "*.trx")));
        Assert.Contains("passed=\"3\"", results);
    }

    [Fact]
    public async Task Examples_with_other_clients_and_hosted_services_run()
    {
        await CopyAsync("OtherClients", "tests/packages/OtherClients");

        // The user's cache keeps the other packages, which are large.
        await DotNet.RunAsync("dotnet", _work.Combine("OtherClients"), ["restore"], new() { ["NUGET_PACKAGES"] = UserCache });
        await DotNetAsync("OtherClients", "build");

        string printed = await DotNet.RunAsync(_work.Combine("made"), "OtherClients.dll");

        string[] results = ["Confluent.Kafka: a book", "Wolverine: a lamp", "Streamiz: A PEN", "MSK: orders-0@3"];
        Assert.All(results, result => Assert.Contains($"> {result}", printed));
    }

    [Fact]
    public async Task Examples_of_Aspire_compile()
    {
        string pages = await Promise.ReadAsync("docs/develop/aspire.md") + await Promise.ReadAsync("src/Barnabas.Aspire.Hosting/README.md");
        var examples = Regex.Matches(pages, "```cs\n(.*?)```", RegexOptions.Singleline).Select(static block => $"{{ {block.Groups[1]} }}");
        await CopyAsync("AppHost", "tests/packages/AppHost");
        await File.WriteAllTextAsync(_work.Combine("AppHost", "Examples.cs"), $$"""
            class Examples(IDistributedApplicationBuilder builder) { void Run(string[] args) { {{string.Concat(examples)}} } }
            namespace Projects { class Orders : IProjectMetadata { public string ProjectPath => ""; } }
            """);

        Assert.NotEmpty(examples);
        await DotNetAsync("AppHost", "build");
    }

    /// <summary>Copies today's project file, and puts the release's code and style rules beside it.</summary>
    private async Task CopyAsync(string project, params string[] released)
    {
        string folder = Directory.CreateDirectory(_work.Combine(project)).FullName;
        await File.WriteAllTextAsync($"{folder}/{project}.csproj", Repository.Read($"tests/packages/{project}/{project}.csproj"));
        foreach (string path in (await Release.Last.FilesAsync(released)).Where(static path => Path.GetExtension(path) is ".cs" or ".editorconfig"))
        {
            await File.WriteAllTextAsync(Path.Combine(folder, Path.GetFileName(path)), await Promise.ReadAsync(path));
        }
    }

    private Task DotNetAsync(string project, params string[] command) => DotNet.RunAsync(
        _work.Combine(project),
        [
            .. command, "--output", _work.Combine("made"), "--verbosity", "quiet", $"-p:BarnabasVersion={packages.Version}",
            $"-p:RestoreAdditionalProjectSources={packages.Feed}", $"-p:RestoreFallbackFolders={UserCache}",
        ]);
}
