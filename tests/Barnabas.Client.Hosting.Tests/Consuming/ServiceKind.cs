namespace Barnabas.Client.Hosting.Tests.Consuming;

public enum ServiceKind
{
    Records,
    Batches,
    Queue,
}
