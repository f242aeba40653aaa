namespace Barnabas.Memory;

/// <summary>The <see cref="MemoryBudget"/> has refused a reservation. The message names the limit.</summary>
internal sealed class MemoryLimitException(string message) : Exception(message);
