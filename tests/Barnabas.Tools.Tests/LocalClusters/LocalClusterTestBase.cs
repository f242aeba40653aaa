using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.LocalClusters;

/// <summary>Gives each test of <c>barnabas cluster</c> a directory of its own.</summary>
public abstract class LocalClusterTestBase : IDisposable
{
    private readonly TemporaryDirectory _home = new();

    protected string Home => _home.Path;

    /// <summary>The cluster's directory, which does not exist at first.</summary>
    protected string Cluster => Path.Combine(Home, "cluster");

    public void Dispose()
    {
        _home.Dispose();
        GC.SuppressFinalize(this);
    }

    protected Task<ToolResult> RunAsync(string arguments) => OurTool.RunAsync("cluster", [.. OurTool.Words(arguments), "--directory", Cluster]);
}
