using System.Net;
using Gantry.Model.Networks;

namespace Gantry.Model.Services;

/// <summary>Finds the registry in an image reference. Follows distribution's reference grammar.</summary>
public static class ImageReferenceParser
{
    /// <summary>The registry of names without a host.</summary>
    public const string DefaultHost = "docker.io";

    /// <summary>
    /// The registry's host. The first part of the name is a host if it contains a dot, a port or a capital letter, or
    /// is localhost; otherwise the engine's default registry is used.
    /// </summary>
    public static string GetRegistryHost(string image)
    {
        var slash = image.IndexOf('/', StringComparison.Ordinal);
        if (slash < 0)
            return DefaultHost;
        var first = image[..slash];
        return first == "localhost" || first.Any(c => c is '.' or ':' || char.IsAsciiLetterUpper(c))
            ? first
            : DefaultHost;
    }

    /// <summary>Whether the registry is given as the machine itself, in any of the ways to write that.</summary>
    public static bool IsOnLoopbackHost(string image) =>
        GetRegistryAddress(image) is { } address
            ? NetworkSubnetCalculator.IsLoopback(address)
            : $".{GetRegistryHost(image).Split(':')[0].TrimEnd('.')}".EndsWith(
                ".localhost",
                StringComparison.OrdinalIgnoreCase
            );

    /// <returns>The registry's IP address; null if it is given by a name.</returns>
    public static IPAddress? GetRegistryAddress(string image)
    {
        var host = GetRegistryHost(image);
        var colon = host.LastIndexOf(':');
        if (
            !IPAddress.TryParse(host, out var address)
            && !IPAddress.TryParse(colon > 0 ? host[..colon] : host, out address)
        )
            return null;
        return address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
    }

    /// <summary>
    /// The name as the engine lists it: without the default registry, with the default tag, and only with the digest if
    /// there is one.
    /// </summary>
    public static string ToFamiliarName(string image)
    {
        if (IsId(image))
            return image;
        var name = GetRepository(image);
        foreach (var prefix in (string[])["index.docker.io/", "docker.io/", "library/"])
            name = name.StartsWith(prefix, StringComparison.Ordinal) ? name[prefix.Length..] : name;
        if (image.IndexOf('@', StringComparison.Ordinal) is > 0 and var index)
            return name + image[index..];
        var colon = image.LastIndexOf(':');
        return colon > image.LastIndexOf('/') ? name + image[colon..] : name + ":latest";
    }

    /// <summary>Whether two references are ways to write one name.</summary>
    public static bool AreSame(string one, string other) => ToFamiliarName(one) == ToFamiliarName(other);

    /// <summary>Whether two references differ at most in their tags and digests.</summary>
    public static bool HaveSameRepository(string one, string other) =>
        AreSame(GetRepository(one), GetRepository(other));

    /// <returns><c>sha256:…</c>; null for a name, which may mean another image tomorrow.</returns>
    public static string? GetIdOrDigest(string image) => IsId(image) ? image : GetDigest(image);

    /// <summary>Whether the text is an engine's image id, which no registry knows.</summary>
    public static bool IsId(string image) =>
        image.StartsWith("sha256:", StringComparison.Ordinal) && !image.Contains('/', StringComparison.Ordinal);

    /// <summary>Adds the default tag if there is none: a name alone would mean all tags of its repository.</summary>
    public static string WithTag(string image) =>
        HasDigest(image) || image.LastIndexOf(':') > image.LastIndexOf('/') ? image : image + ":latest";

    /// <summary>Whether the reference always identifies the same image, even if its tag changes.</summary>
    public static bool HasDigest(string image) => image.Contains('@', StringComparison.Ordinal);

    /// <returns><c>sha256:…</c>; null when it has no digest.</returns>
    public static string? GetDigest(string image) =>
        image.IndexOf('@', StringComparison.Ordinal) is >= 0 and var index ? image[(index + 1)..] : null;

    /// <summary>The reference with this digest and without the tag: some engine calls do not accept both.</summary>
    /// <param name="digest"><c>sha256:…</c>, as returned by registries.</param>
    public static string WithDigest(string image, string digest) => $"{GetRepository(image)}@{digest}";

    /// <summary>The name without tag and digest, which is also the first part of a repository digest.</summary>
    public static string GetRepository(string image)
    {
        var name = image.Split('@', 2)[0];
        var colon = name.LastIndexOf(':');
        return colon > name.LastIndexOf('/') ? name[..colon] : name;
    }
}
