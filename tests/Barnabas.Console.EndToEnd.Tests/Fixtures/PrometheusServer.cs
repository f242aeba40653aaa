using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Barnabas.WebConsole.EndToEnd.Tests.Fixtures;

/// <summary>A real Prometheus on loopback that scrapes some nodes every second, as one job.</summary>
internal sealed class PrometheusServer(Process process, DirectoryInfo data) : IDisposable
{
    public const string Job = "barnabas";

    private readonly HttpClient _http = new(new HttpClientHandler { UseProxy = false });

    public static async Task<PrometheusServer> StartAsync(IEnumerable<int> ports)
    {
        string? program = Machine.Find("prometheus");
        Assert.SkipWhen(program is null, "prometheus is not installed");
        var data = Directory.CreateTempSubdirectory("barnabas-prometheus-");
        await File.WriteAllTextAsync(Path.Combine(data.FullName, "prometheus.yml"), $"""
            scrape_configs:
              - job_name: {Job}
                scrape_interval: 1s
                static_configs:
                  - targets: [{string.Join(", ", ports.Select(port => $"'127.0.0.1:{port}'"))}]
            """);
        string[] arguments = ["--config.file=prometheus.yml", "--storage.tsdb.path=data", "--web.listen-address=127.0.0.1:0"];
        var server = new PrometheusServer(Process.Start(new ProcessStartInfo(program, arguments) { WorkingDirectory = data.FullName, RedirectStandardError = true })!, data);
        try
        {
            await server.UntilReadyAsync();
            return server;
        }
        catch
        {
            server.Dispose();
            throw;
        }
    }

    /// <summary>The current value of each series. Fails if Prometheus refuses the query.</summary>
    public async Task<double[]> QueryAsync(string query) =>
    [
        .. (await GetAsync($"query?query={Uri.EscapeDataString(query)}"))["result"]!.AsArray()
            .Select(series => double.Parse((string)series!["value"]![1]!, CultureInfo.InvariantCulture)),
    ];

    public async Task<string[]> LabelValuesAsync(string series, string label) =>
        [.. (await GetAsync($"label/{label}/values?match[]={Uri.EscapeDataString(series)}")).AsArray().Select(value => (string)value!)];

    public void Dispose()
    {
        _http.Dispose();
        process.Kill();
        process.WaitForExit();
        process.Dispose();
        data.Delete(recursive: true);
    }

    private async Task UntilReadyAsync()
    {
        for (string log = ""; _http.BaseAddress is null || !log.Contains("ready to receive");)
        {
            log += $"{await process.StandardError.ReadLineAsync() ?? throw new IOException($"Prometheus has ended:\n{log}")}\n";
            _http.BaseAddress = Regex.Match(log, @"Listening on.* address=(\S+)") is { Success: true } found ? new($"http://{found.Groups[1]}/api/v1/") : null;
        }

        _ = process.StandardError.BaseStream.CopyToAsync(Stream.Null);
    }

    private async Task<JsonNode> GetAsync(string call)
    {
        using var response = await _http.GetAsync(call);
        string text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{Uri.UnescapeDataString(call)}: {text}");
        return JsonNode.Parse(text)!["data"]!;
    }
}
