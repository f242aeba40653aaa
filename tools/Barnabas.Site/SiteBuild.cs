using System.ComponentModel;
using System.Diagnostics;

namespace Barnabas.Site;

/// <summary>Copies the manual and the generator's files to one directory, and runs DocFX and Pagefind there.</summary>
internal sealed class SiteBuild(Checkout checkout)
{
    private const string GeneratorFolder = "tools/Barnabas.Site/Generator";

    private readonly string _work = checkout.FullPath("artifacts/site-build");

    public string Output { get; } = checkout.FullPath("artifacts/site");

    public void Run()
    {
        foreach (string directory in new[] { _work, Output }.Where(Directory.Exists))
        {
            Directory.Delete(directory, recursive: true);
        }

        CopySources();
        // First, so that a missing Node.js is reported before the long step.
        Npm("ci", "--ignore-scripts", "--no-audit", "--no-fund");
        Start("dotnet", "tool", "restore");
        Start("dotnet", "docfx", "--warningsAsErrors");
        AddSearch();
    }

    public void Serve() => Start("dotnet", "docfx", "serve", Output);

    private void CopySources()
    {
        foreach (string file in checkout.Files(GeneratorFolder, "*"))
        {
            string text = File.ReadAllText(checkout.FullPath(file));
            File.WriteAllText(PlaceFor(file[(GeneratorFolder.Length + 1)..]), text.Replace("CONFIGURATION", checkout.Configuration));
        }

        var manual = new Manual(checkout);
        foreach (Page page in manual.Pages)
        {
            File.WriteAllText(PlaceFor(Page.OnSite(page.Path)), manual.ForSite(page));
        }

        // JSON is valid YAML.
        File.WriteAllText(PlaceFor("docs/toc.yml"), Menu.Of(manual).ToJsonString());
        File.Copy(checkout.FullPath("web/src/icon.svg"), PlaceFor("icon.svg"));
        foreach (string image in checkout.Files("docs", "*.png"))
        {
            File.Copy(checkout.FullPath(image), PlaceFor(image));
        }
    }

    private void AddSearch()
    {
        // A toc.html is the fragment of a menu, not a page.
        foreach (string file in Directory.GetFiles(Output, "*.html", SearchOption.AllDirectories)
            .Where(static file => Path.GetFileName(file) != "toc.html"))
        {
            string path = Path.GetRelativePath(Output, file).Replace('\\', '/');
            File.WriteAllText(file, Search.AddTo(path, File.ReadAllText(file)));
        }

        Npm("run", "index");
    }

    private string PlaceFor(string path)
    {
        string file = Path.Combine(_work, path);
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        return file;
    }

    private void Npm(params string[] arguments)
    {
        // On Windows, npm is a batch file.
        string[] command = OperatingSystem.IsWindows() ? ["cmd", "/c", "npm", .. arguments] : ["npm", .. arguments];
        Start(command);
    }

    private void Start(params string[] command)
    {
        try
        {
            using var process = Process.Start(new ProcessStartInfo(command[0], command[1..]) { WorkingDirectory = _work })!;
            process.WaitForExit();
            if (process.ExitCode != 0)
            {
                throw new SiteException($"\"{string.Join(' ', command)}\" failed in {_work}. Its output above says why.");
            }
        }
        catch (Win32Exception error)
        {
            throw new SiteException($"{command[0]} could not be started. The site needs the .NET SDK and Node.js on the path.", error);
        }
    }
}
