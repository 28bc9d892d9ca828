using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gantry.Model.Nodes;
using Gantry.Wire;

namespace Gantry.Worker.Session.Https;

/// <summary>
/// Joins this machine to a cluster. It verifies the manager by the join token before it sends any secret.
/// </summary>
internal sealed class ClusterJoinClient(NodeCredentialsStore folder, ManagerDialer dialer)
{
    private const int MaxCaBundleBytes = 64 * 1024;
    private const string AuthorityPath = "/v1/link/authority";

    /// <summary>Must be the role of the token.</summary>
    public NodeRole Role { get; init; } = NodeRole.Worker;

    /// <exception cref="WorkerConnectionException">
    /// The manager cannot be reached, does not match the token, or rejects the node.
    /// </exception>
    public async Task<NodeCredentials> JoinAsync(
        Uri manager,
        EncodedJoinToken token,
        string hostname,
        string address,
        CancellationToken ct
    )
    {
        var authority = await FetchAuthorityAsync(manager, token.Authority, ct);
        using var connection = dialer.Connect(manager, [authority], own: null);
        var request = new JoinRequest(token.Id, token.Secret, Role, folder.CreateSigningRequest(), hostname, address);
        var response = await connection.CallAsync<JoinRequest, JoinResponse>(
            HttpMethod.Post,
            "/v1/link/join",
            request,
            ct
        );
        return folder.Save(response.Managers.Count > 0 ? response : response with { Managers = [manager.ToString()] });
    }

    /// <summary>Gets the id of the cluster whose CA a token names. Sends no secret.</summary>
    /// <returns>Null if the manager does not report it.</returns>
    /// <exception cref="WorkerConnectionException">
    /// The manager cannot be reached or does not match the token.
    /// </exception>
    public async Task<string?> FetchClusterIdAsync(Uri manager, EncodedJoinToken token, CancellationToken ct)
    {
        var authority = await FetchAuthorityAsync(manager, token.Authority, ct);
        using var connection = dialer.Connect(manager, [authority], own: null);
        return (await connection.ShowAsync(AuthorityPath, ClusterIdHeader.Cluster, MaxCaBundleBytes, ct)).Said;
    }

    // The other side is not authenticated yet. We accept only a certificate with the token's fingerprint from it.
    private async Task<X509Certificate2> FetchAuthorityAsync(Uri manager, string fingerprint, CancellationToken ct)
    {
        var insecureTlsOptions = new SslClientAuthenticationOptions
        {
#pragma warning disable CA5359 // The response is compared with the token's fingerprint, and nothing is sent.
            RemoteCertificateValidationCallback = static (_, _, _, _) => true,
#pragma warning restore CA5359
        };
        using var connection = dialer.Connect(manager, insecureTlsOptions);
        var (text, _) = await connection.ShowAsync(AuthorityPath, ClusterIdHeader.Cluster, MaxCaBundleBytes, ct);
        var presented = new X509Certificate2Collection();
        try
        {
            presented.ImportFromPem(text);
        }
        catch (CryptographicException)
        {
            throw new WorkerConnectionException(
                $"{manager} did not return a valid CA certificate: check that there is a Gantry manager at that address."
            )
            {
                IsRefused = true,
            };
        }

        var desired = Convert.FromHexString(fingerprint);
        return presented.FirstOrDefault(c =>
            CryptographicOperations.FixedTimeEquals(SHA256.HashData(c.RawData), desired)
        )
            ?? throw new WorkerConnectionException(
                $"The CA of the manager at {manager} does not match the join token: the manager belongs to another cluster, its CA was rotated after the token was created, or someone is intercepting the connection. Nothing secret was sent. Check the address, and create a new token on the manager (gantry node token create)."
            )
            {
                IsRefused = true,
            };
    }
}
