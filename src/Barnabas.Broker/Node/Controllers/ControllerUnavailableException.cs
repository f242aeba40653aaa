namespace Barnabas.Broker.Controllers;

/// <summary>There is no active controller, or it lost leadership before its decision was committed. The decision may or may not take effect.</summary>
internal sealed class ControllerUnavailableException(string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>Whether a node responded that it is not the active controller, in which case another one may soon be.</summary>
    internal bool IsOfFormerController { get; init; }
}
