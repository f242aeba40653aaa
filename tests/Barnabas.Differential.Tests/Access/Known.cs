namespace Barnabas.Differential.Tests.Access;

/// <summary>The resources that exist on a secured broker.</summary>
internal static class Known
{
    public const string Topic = "known-topic";
    public const string Group = "known-group";
    public const string Consumers = "known-consumers";
    public const string Transaction = "known-transaction";
}
