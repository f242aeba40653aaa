namespace Barnabas.ClientComparison;

/// <summary>What a load needs for one measurement.</summary>
internal sealed record LoadRun(IClientLibrary Client, string Topic, TimeSpan Duration, int BrokerPid);
