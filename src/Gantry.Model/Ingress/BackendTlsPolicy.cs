namespace Gantry.Model.Ingress;

/// <summary>How the ingress verifies the certificate of a container that speaks HTTPS (<c>backend_tls</c>).</summary>
public sealed record BackendTlsPolicy
{
    /// <summary>
    /// The trusted certificates, in PEM format. They are part of the revision, so old tasks and a rollback keep theirs.
    /// Null: those that the node trusts.
    /// </summary>
    public string? Ca { get; init; }

    /// <summary>The name that the certificate must have. Null: the route's first exact host, or <c>localhost</c>.</summary>
    public string? ServerName { get; init; }

    /// <summary>Any certificate is accepted.</summary>
    public bool SkipsVerification { get; init; }
}
