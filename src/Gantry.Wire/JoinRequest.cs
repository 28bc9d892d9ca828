using Gantry.Model.Ids;
using Gantry.Model.Nodes;

namespace Gantry.Wire;

/// <summary>
/// A machine's request to become a node. Its identity is determined by the token and the server, not by the request.
/// </summary>
/// <param name="TokenId">Identifies the token; its <paramref name="Secret"/> proves possession.</param>
/// <param name="SigningRequest">PKCS#10 in PEM. Only its public key is used.</param>
/// <param name="Hostname">The requested node name.</param>
public sealed record JoinRequest(
    JoinTokenId TokenId,
    string Secret,
    NodeRole Role,
    string SigningRequest,
    string Hostname,
    string Address
);
