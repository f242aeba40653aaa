namespace Barnabas.Simulation.Services;

internal sealed class BrokenRuleException(string message) : Exception(message);
