using Barnabas.Platforms.Tests.Systems;

namespace Barnabas.Platforms.Tests;

/// <summary>The executable on a machine behind a proxy, whose .NET is in a private directory and has no SDK.</summary>
public sealed class PrivateDotNetTests
{
    [Theory]
    [InlineData("through its script")]
    [InlineData("as Aspire starts it")]
    public async Task Broker_serves_records_the_console_and_the_registry(string way)
    {
        using var home = new TemporaryDirectory();
        var dotnet = new PrivateDotNet(home.Combine("dotnet"));
        string libs = Directory.CreateSymbolicLink(home.Combine("libs"), Path.GetDirectoryName(BrokerProcess.Executable())!).FullName;
        (await Tool.RunAsync("cp", ["-R", Path.Combine(Repository.Root, "bin"), home.Path])).Succeeded();
        string[] program = way == "through its script" ? [home.Combine("bin/barnabas")] : [dotnet.Wrapper, Path.Combine(libs, "barnabas.dll")];
        string[] command =
        [
            "env", "--ignore-environment", $"HOME={home.Path}", $"PATH={Path.GetDirectoryName(dotnet.Wrapper)}:/usr/bin:/bin",
            $"HTTP_PROXY=http://127.0.0.1:{Ports.Next()}", .. program,
        ];
        int port = Ports.Next();
        await using var broker = new BrokerProcess(BrokerKind.Barnabas, null, ("barnabas.http.listener", $"127.0.0.1:{port}")) { Command = command };
        await broker.StartAsync();

        await WebConsole.AssertServesAsync(broker, port);
        Assert.Contains($"{dotnet.Root}/shared/Microsoft.NETCore.App/", await File.ReadAllTextAsync($"/proc/{broker.Pid}/maps"));

        await File.WriteAllTextAsync(home.Combine("greeting.avsc"), """{"type":"record","name":"Greeting","fields":[{"name":"text","type":"string"}]}""");
        await RunAsync(["schemas", "register", "--url", $"http://localhost:{port}", "--subject", "listed-value", "--file", home.Combine("greeting.avsc")]);
        await RunAsync(["produce", "listed", "--bootstrap-server", broker.Bootstrap], """{"text":"hello"}""");
        Assert.Contains("hello", await RunAsync(["consume", "listed", "--last", "1", "--bootstrap-server", broker.Bootstrap]));

        async Task<string> RunAsync(string[] arguments, string? input = null) =>
            (await Tool.RunAsync(command[0], [.. command[1..], .. arguments], input, bound: Platform.Bound)).Succeeded().Out;
    }
}
