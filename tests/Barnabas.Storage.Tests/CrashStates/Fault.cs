namespace Barnabas.Storage.Tests.CrashStates;

/// <summary>What goes wrong at one step of an operation. Steps count from 1.</summary>
internal readonly record struct Fault(FaultKind Kind, int Step);
