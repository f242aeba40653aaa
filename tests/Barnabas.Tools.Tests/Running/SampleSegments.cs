namespace Barnabas.Tools.Tests.Running;

/// <summary>The log files in the project's folder <c>Segments</c>.</summary>
internal static class SampleSegments
{
    /// <summary>Relative, because the clone's path may have blanks and commas, at which arguments and <c>--files</c> are split.</summary>
    public static string Folder { get; } = Path.GetRelativePath(".", Path.Combine(AppContext.BaseDirectory, "Segments"));
}
