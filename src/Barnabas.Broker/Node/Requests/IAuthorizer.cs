using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Requests;

/// <summary>Decides what the sender of a request may do. Thread-safe.</summary>
internal interface IAuthorizer
{
    /// <summary>The class name that turns ACLs on.</summary>
    const string StandardName = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

    /// <summary>False if everybody may do everything, and the checks serve only the audit.</summary>
    bool HasAcls => true;

    /// <summary>For requests that give topics by id, whereas ACLs know them by name.</summary>
    TopicsImage Topics { get; }

    /// <summary>An object that is replaced whenever the ACLs change.</summary>
    object? AclsVersion { get; }

    bool IsSuperUser(ClientConnection client);

    /// <summary>A probe is a check after which the request succeeds either way, so a denial is not worth an operator's attention.</summary>
    /// <exception cref="ConnectionRefusedException">
    /// The ACLs are not loaded yet. An authorization error would make the client give up instead of retrying.
    /// </exception>
    bool Allows(RequestContext context, Right right, string name, bool isProbe);

    /// <summary>Whether there is or could be a topic that the client may write to.</summary>
    bool AllowsWritingSomeTopic(RequestContext context);
}
