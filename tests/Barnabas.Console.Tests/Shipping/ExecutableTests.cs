using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Shipping;

public sealed class ExecutableTests(Shop shop)
{
    private const string ConsoleOn = "barnabas.http.listener=127.0.0.1:0";

    private static readonly string Program = Machine.InCheckout($"artifacts/bin/Barnabas.Cli/{new DirectoryInfo(AppContext.BaseDirectory).Name}/barnabas.dll");
    private static readonly string Installation = Path.GetFullPath(Path.Combine(typeof(object).Assembly.Location, "../../../.."));

    [Fact]
    public async Task One_key_opens_the_console()
    {
        using var node = await NodeProcess.StartAsync([$"{Installation}/dotnet", Program], ConsoleOn);
        Assert.Contains("<title>Barnabas</title>", await shop.Site.Http.GetStringAsync(node.ConsoleUrl));
        Assert.Contains(node.BootstrapServers!, await shop.Site.Http.GetStringAsync($"{node.ConsoleUrl}/api/cluster"));
    }

    [Fact]
    public async Task The_plain_runtime_runs_a_broker_and_says_what_the_console_lacks()
    {
        var plain = Directory.CreateTempSubdirectory("barnabas-runtime-");
        try
        {
            // Copies, because the host follows links to the full installation.
            string runtime = Path.GetDirectoryName(typeof(object).Assembly.Location)!;
            foreach (string file in Directory.GetFiles($"{Installation}/host", "*", SearchOption.AllDirectories).Concat(Directory.GetFiles(runtime)).Append($"{Installation}/dotnet"))
            {
                var copy = new FileInfo(Path.Combine(plain.FullName, Path.GetRelativePath(Installation, file)));
                copy.Directory!.Create();
                File.Copy(file, copy.FullName);
            }

            using var off = await NodeProcess.StartAsync([$"{plain}/dotnet", Program]);
            Assert.NotNull(off.BootstrapServers);
            Assert.SkipUnless(OperatingSystem.IsLinux(), "needs /proc");
            Assert.DoesNotContain("Barnabas.Console.dll", await File.ReadAllTextAsync($"/proc/{off.Process.Id}/maps"));

            using var on = await NodeProcess.StartAsync([$"{plain}/dotnet", Program], ConsoleOn);
            Assert.Null(on.BootstrapServers);
            Assert.Contains("Install aspnetcore-runtime-", await on.Errors);
        }
        finally
        {
            plain.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task A_port_in_use_stops_the_start()
    {
        using var node = await NodeProcess.StartAsync([$"{Installation}/dotnet", Program], $"barnabas.http.listener={shop.Site.Url}");
        Assert.Null(node.BootstrapServers);
        Assert.Contains("Choose another address in barnabas.http.listener", await node.Errors);
    }
}
