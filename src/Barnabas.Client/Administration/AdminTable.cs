using Barnabas.Client.Configuration;

namespace Barnabas.Client.Administration;

/// <summary>Maps Kafka's configuration keys to the options of an admin client. Immutable.</summary>
internal static class AdminTable
{
    public static OptionTable<AdminOptions> Table { get; } = new(ClientKind.Admin, new AdminOptions(),
    [
        Bind<AdminOptions>.Text("bootstrap.controllers", static options => options.BootstrapControllers, static (options, value) => options with { BootstrapControllers = value }),
        Bind<AdminOptions>.Int("default.api.timeout.ms", static options => options.DefaultApiTimeoutMs, static (options, value) => options with { DefaultApiTimeoutMs = value }),
        Bind<AdminOptions>.Int("retries", static options => options.Retries, static (options, value) => options with { Retries = value }),
    ]);
}
