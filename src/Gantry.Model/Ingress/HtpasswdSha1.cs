using System.Security.Cryptography;
using System.Text;

namespace Gantry.Model.Ingress;

/// <summary>The hash that <c>htpasswd -s</c> writes. It has no salt.</summary>
public static class HtpasswdSha1
{
    public const string Prefix = "{SHA}";

#pragma warning disable CA5350 // The format prescribes SHA-1.
    public static string Hash(string password) =>
        Prefix + Convert.ToBase64String(SHA1.HashData(Encoding.UTF8.GetBytes(password)));
#pragma warning restore CA5350
}
