namespace Barnabas.Site;

/// <summary>The site cannot be built. The message says why, and what to do.</summary>
internal sealed class SiteException(string message, Exception? cause = null) : Exception(message, cause);
