using Barnabas.Tests.Processes;
using Barnabas.WebConsole.EndToEnd.Tests.Fixtures;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.FileProviders;
using Microsoft.Playwright;

namespace Barnabas.Site.Tests;

/// <summary>In the storm: the site as its command builds it, served below a path as on GitHub Pages, and a browser.</summary>
public sealed class ServedSite : IAsyncLifetime
{
    private const string Prefix = "/barnabas";

    private WebApplication? _server;
    private IPlaywright? _playwright;
    private IBrowser? _browser;

    public static string Directory { get; } = Machine.InCheckout("artifacts/site");

    public string Url => $"{_server!.Urls.Single()}{Prefix}/";

    public async ValueTask InitializeAsync()
    {
        if (!Storm.IsOn)
        {
            return;
        }

        string configuration = new DirectoryInfo(AppContext.BaseDirectory).Name;
        string program = Machine.InCheckout($"artifacts/bin/Barnabas.Site/{configuration}/Barnabas.Site.dll");
        (await Tool.RunAsync("dotnet", [program], bound: TimeSpan.FromMinutes(15))).Succeeded();

        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        _server = builder.Build();
        _server.UseStaticFiles(new StaticFileOptions
        {
            FileProvider = new PhysicalFileProvider(Directory),
            RequestPath = Prefix,
            // The search index has extensions of its own.
            ServeUnknownFileTypes = true,
        });
        await _server.StartAsync();
        _playwright = await Playwright.CreateAsync();
        _browser = await Machine.StartChromiumAsync(_playwright);
    }

    public async ValueTask DisposeAsync()
    {
        await (_browser?.DisposeAsync() ?? default);
        _playwright?.Dispose();
        await (_server?.DisposeAsync() ?? default);
    }

    /// <summary>Opens the page in a new tab, and fails if a script fails or the page asks for anything that the site lacks.</summary>
    public async Task VisitAsync(string path, Func<IPage, Task> visit)
    {
        Assert.SkipWhen(_browser is null, "chromium is not installed");
        await using IPage page = await _browser.NewPageAsync();
        await page.GotoAsync(Url + path);
        await visit(page);

        Assert.Empty(await page.PageErrorsAsync());
        foreach (IRequest request in await page.RequestsAsync())
        {
            Assert.StartsWith(Url, request.Url);
            Assert.True(await request.ResponseAsync() is { Ok: true }, $"{request.Url} is missing.");
        }
    }
}
