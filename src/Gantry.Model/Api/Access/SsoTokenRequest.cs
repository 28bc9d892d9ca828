using System.Security.Cryptography;
using System.Text;

namespace Gantry.Model.Api;

/// <summary>Body of <c>POST /v1/login/sso/token</c>.</summary>
/// <param name="Code">As the browser showed it.</param>
/// <param name="Verifier">The random text whose hash began the login.</param>
/// <param name="Name">What the token is for, for example the machine's name.</param>
public sealed record SsoTokenRequest(string Code, string Verifier, string? Name = null)
{
    public static string ComputeChallenge(string verifier) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(verifier)));
}
