using Barnabas.Client.Configuration.Definitions;
using Barnabas.Client.Security;

namespace Barnabas.Client.Configuration;

/// <summary>Binds the <c>sasl.*</c> keys to <see cref="ClientOptions.Sasl"/>. Stateless.</summary>
internal static class SaslBindings
{
    public static IEnumerable<OptionBinding<TOptions>> Of<TOptions>()
        where TOptions : ClientOptions => SaslKeys.All.Where(static key => key.Support == KeySupport.ActedOn).Select(static key => Bind<TOptions>.Text(
            key.Name,
            options => options.Sasl?[key.Name] ?? key.Default,
            (options, value) => (TOptions)((ClientOptions)options with { Sasl = (options.Sasl ?? SaslOptions.None).With(key.Name, value) })));
}
