using System.Net;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Barnabas.Architecture.Tests.Releases;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Barnabas.Packages.Tests;

public sealed class AspireTests(PackedPackages packages)
{
    [Fact]
    public async Task AppHost_that_has_only_the_packages_runs_brokers_and_a_service_that_waits_for_one()
    {
        await File.WriteAllTextAsync(Path.Combine(packages.Copy("AppHost"), "Readme.cs"), ExampleOfTheReadme());
        string program = await packages.MakeAsync("AppHost", "build"), made = Path.GetDirectoryName(program)!;
        using var temporary = new TemporaryDirectory();
        string printed = await DotNet.RunAsync(program, made, [], new Dictionary<string, string?>
        {
            // Neither Docker nor dotnet is in the path.
            ["PATH"] = temporary.Path,
            ["DOCKER_HOST"] = $"unix://{temporary.Path}/none",
            ["DOTNET_ROOT"] = Path.GetFullPath(Path.Combine(Path.GetDirectoryName(typeof(object).Assembly.Location)!, "../../..")),
            ["TMPDIR"] = temporary.Path,
            ["HOME"] = temporary.Path,
            ["no_proxy"] = "localhost,127.0.0.1",
            ["ASPIRE_VERSION_CHECK_DISABLED"] = "true",
            ["ASPIRE_CLI_TELEMETRY_OPTOUT"] = "true",
            ["ASPIRE_DASHBOARD_TELEMETRY_OPTOUT"] = "true",
            ["OTEL_SDK_DISABLED"] = "true",
        });

        TestContext.Current.TestOutputHelper!.WriteLine(printed);
        Assert.Equal(
            ["> service: 0", "> read: hello", "> kafka flushes: false", "> kept flushes: true", "> console: text/html", "> temporary directories: 1"],
            printed.Split('\n', StringSplitOptions.TrimEntries).Where(static line => line.StartsWith('>')));
        Assert.Empty(Directory.GetDirectories(temporary.Path, "barnabas-aspire-*"));
        Assert.True(File.Exists(Path.Combine(made, "..", "AppHost", "kept data", "meta.properties")));

        // Windows needs its own build of this library, in the place that the broker's dependency file names.
        Assert.NotEmpty(Directory.GetFiles(Path.Combine(made, "barnabas-broker/runtimes/win/lib/net11.0"), "System.ServiceProcess.ServiceController.dll"));
    }

    [Fact]
    public void Ports_can_be_chosen_but_listeners_cannot_be_set()
    {
        var builder = DistributedApplication.CreateBuilder(new DistributedApplicationOptions { DisableDashboard = true });
        var kafka = builder.AddBarnabas("kafka", port: 19092, consolePort: 19080);
        Assert.Equal((19092, 19080), (kafka.Resource.PrimaryEndpoint.TargetPort, kafka.Resource.ConsoleEndpoint.TargetPort));
        Assert.Contains("AddBarnabas", Assert.Throws<ArgumentException>(() => kafka.WithSetting("listeners", "PLAINTEXT://localhost:1")).Message);
    }

    [Theory]
    [InlineData(200, HealthStatus.Healthy)]
    [InlineData(503, HealthStatus.Unhealthy)]
    public async Task The_health_check_asks_the_broker_and_not_the_proxy(int status, HealthStatus expected)
    {
        using var proxy = new CompanyProxy();
        int port = Ports.Next();
        using HttpListener broker = new() { Prefixes = { $"http://127.0.0.1:{port}/" } };
        broker.Start();
        var builder = DistributedApplication.CreateBuilder(new DistributedApplicationOptions { DisableDashboard = true });
        var kafka = builder.AddBarnabas("kafka", consolePort: port).Resource;
        var console = kafka.Annotations.OfType<EndpointAnnotation>().Single(endpoint => endpoint.Port == port);
        console.AllocatedEndpoint = new AllocatedEndpoint(console, "localhost", port);
        string key = Assert.Single(kafka.Annotations.OfType<HealthCheckAnnotation>()).Key;
        await using var services = builder.Services.BuildServiceProvider();

        var report = services.GetRequiredService<HealthCheckService>().CheckHealthAsync(check => check.Name == key);
        var call = await broker.GetContextAsync().WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal("/health/ready", call.Request.RawUrl);
        call.Response.StatusCode = status;
        call.Response.Close();

        Assert.Equal(expected, (await report).Entries[key].Status);
        Assert.Empty(proxy.Requests);
    }

    /// <summary>The architecture tests do this for the other packages, but the first tier does not build this one.</summary>
    [Fact]
    public void What_the_package_offered_it_still_offers()
    {
        PublicApi today = PublicApi.Of(typeof(BarnabasBuilderExtensions).Assembly);
        Released.Compare("aspire-api.txt", today.ToString(), released => ApiBreaks.Between(PublicApi.Parse(released), today));
    }

    /// <summary>The tests of the other pages have no Aspire, so this example is compiled with the AppHost.</summary>
    private static string ExampleOfTheReadme() => $$"""
        static class Readme
        {
            public static void Run(string[] args)
            {
                {{Repository.Read("src/Barnabas.Aspire.Hosting/README.md").Split("```cs\n")[1].Split("```")[0]}}
            }
        }

        namespace Projects
        {
            class Orders : IProjectMetadata
            {
                public string ProjectPath => "";
            }
        }
        """;
}
