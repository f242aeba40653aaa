using System.Text.Json;
using System.Text.RegularExpressions;
using Barnabas.Platforms.Tests.Systems;

namespace Barnabas.Platforms.Tests;

/// <summary>The archive for this machine, as somebody without .NET uses it.</summary>
public sealed class ArchiveTests(LinuxWithoutDotNet linux) : IClassFixture<LinuxWithoutDotNet>
{
    [Fact]
    public async Task Archive_has_the_layout_of_Kafka()
    {
        string home = await linux.InstallAsync();

        Assert.Equal(
            ["LICENSE", "NOTICE", "bin", "config", "libs", "licenses"],
            Directory.GetFileSystemEntries(home).Select(Path.GetFileName).Order(StringComparer.Ordinal));
        Assert.All(
            ["bin/kafka-server-start.sh", "bin/windows/kafka-server-start.bat", "config/server.properties", "libs/barnabas"],
            path => Assert.True(File.Exists(Path.Combine(home, path)), path));
    }

    [Fact]
    public async Task Notice_names_every_library_and_its_license_files_exist()
    {
        string home = await linux.InstallAsync();
        string notice = await File.ReadAllTextAsync(Path.Combine(home, "NOTICE"));
        string[] named = [.. notice.Split('\n').Where(static line => line is [not ' ', ..]).SelectMany(static line => line.Split(", "))];
        using var dependencies = JsonDocument.Parse(await File.ReadAllBytesAsync(Path.Combine(home, "libs", "barnabas.deps.json")));
        string[] packages =
        [
            .. from library in dependencies.RootElement.GetProperty("libraries").EnumerateObject()
               where library.Value.GetProperty("type").GetString() == "package"
               select library.Name.Split('/')[0],
        ];

        Assert.NotEmpty(packages);
        Assert.DoesNotContain(packages, package => !named.Any(name => $"{package}.".StartsWith($"{name}.", StringComparison.Ordinal)));
        Assert.All(Regex.Matches(notice, @"licenses/[\w.]+\.txt"), file => Assert.Contains("MIT", File.ReadAllText(Path.Combine(home, file.Value))));
    }

    [Fact]
    public async Task Broker_runs_on_the_runtime_of_the_archive_and_serves_the_console()
    {
        var broker = await linux.BrokerAsync();

        await WebConsole.AssertServesAsync(broker, linux.HttpPort);

        string libraries = Path.Combine(await linux.InstallAsync(), "libs");
        string[] mapped = [.. File.ReadLines($"/proc/{broker.Pid}/maps").Where(static line => Regex.IsMatch(line, @"(\.dll|libcoreclr\.so|libhostfxr\.so)$"))];
        Assert.NotEmpty(mapped);
        Assert.All(mapped, line => Assert.Contains(libraries, line));
    }

    [Fact]
    public async Task Scripts_create_a_topic_and_write_and_read_it()
    {
        string[] topic = ["--bootstrap-server", (await linux.BrokerAsync()).Bootstrap, "--topic", "greetings"];

        await ScriptAsync("kafka-topics.sh", [.. topic, "--create"]);
        await ScriptAsync("kafka-console-producer.sh", [.. topic, "--compression-codec", "zstd"], "hello\n");

        Assert.Equal("hello\n", await ScriptAsync("kafka-console-consumer.sh", [.. topic, "--from-beginning", "--max-messages", "1"]));
    }

    [Fact]
    public async Task Name_flags_and_log_show_the_same_version()
    {
        string version = Path.GetFileName(await linux.InstallAsync())["barnabas-".Length..^"-linux-x64".Length];

        Assert.Matches(@"^\d+\.\d+\.(0|20\d{6}\.\d+)$", version);
        Assert.Equal(version, (await ScriptAsync("barnabas", ["--version"])).Trim().Split('+')[0]);
        Assert.Contains($"(Barnabas {version})", await ScriptAsync("kafka-topics.sh", ["--version"]));
        Assert.Contains($"Starting Barnabas {version} on ", (await linux.BrokerAsync()).Log);
    }

    private async Task<string> ScriptAsync(string name, string[] arguments, string? input = null) =>
        (await linux.RunAsync(Path.Combine(await linux.InstallAsync(), "bin", name), arguments, input)).Succeeded().Out;
}
