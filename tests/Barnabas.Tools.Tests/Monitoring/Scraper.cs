using System.Globalization;
using System.Net;
using System.Text;
using Barnabas.Broker;
using Barnabas.Monitoring;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Tools.Tests.Monitoring;

/// <summary>Reads the monitoring pages of a node in this process.</summary>
internal sealed class Scraper : IDisposable
{
    private readonly MonitoringPages _pages = new(NullLogger.Instance);

    public Scraper(KafkaBroker broker) => _pages.Attach(broker);

    public async Task<HttpStatusCode> StatusAsync(string path, string? authorization = null)
    {
        using MonitoringPage? page = await _pages.FindAsync(path, authorization);
        return page!.Status;
    }

    public static string TextOf(MonitoringPage page) => Encoding.UTF8.GetString([.. page.Pieces.SelectMany(static piece => piece.ToArray())]);

    public async Task<MonitoringPage> PageAsync(string? authorization = null) => (await _pages.FindAsync("/metrics", authorization))!;

    /// <summary>Returns the values by name and labels, as they are written.</summary>
    public async Task<Dictionary<string, double>> ScrapeAsync(string? authorization = null)
    {
        using MonitoringPage page = await PageAsync(authorization);
        return TextOf(page).Split('\n').Where(static line => line is [not '#', ..])
            .ToDictionary(static line => line[..line.LastIndexOf(' ')], static line => double.Parse(line[line.LastIndexOf(' ')..], CultureInfo.InvariantCulture));
    }

    public void Dispose() => _pages.Dispose();
}
