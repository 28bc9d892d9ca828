using System.Security.Cryptography;
using System.Text.Json;
using Gantry.Model.Images;
using Gantry.Wire.Images;

namespace Gantry.Manager.BlobStorage;

/// <summary>Reads the manifests and indexes that clients push.</summary>
internal static class ManifestParser
{
    /// <summary>Keeps the stored record small. Docker runs no image with more than 127 layers.</summary>
    private const int MaxDescriptors = 1_000;

    private const string DockerManifest = "application/vnd.docker.distribution.manifest.v2+json";
    private const string DockerIndex = "application/vnd.docker.distribution.manifest.list.v2+json";

    /// <param name="contentType">The media type of the request, for a manifest that names none.</param>
    /// <exception cref="RegistryException">It is not a manifest or an index of a supported type.</exception>
    public static RegistryManifest Parse(string repository, byte[] json, string? contentType, DateTimeOffset now)
    {
        var document = Deserialize(json);
        var mediaType = document.MediaType ?? contentType ?? "";
        var descriptor = new ContentDescriptor(
            mediaType,
            $"sha256:{Convert.ToHexStringLower(SHA256.HashData(json))}",
            json.Length
        );
        var manifest = new RegistryManifest(repository, descriptor, now);
        return (mediaType, document) switch
        {
            (
                ManifestDocument.OciManifest
                    or DockerManifest,
                { SchemaVersion: 2, Config: { } config, Manifests: null }
            ) => manifest with
            {
                Config = config,
                Layers = Validate(document.Layers),
            },
            (ManifestDocument.OciIndex or DockerIndex, { SchemaVersion: 2, Config: null, Layers: null }) =>
                manifest with
                {
                    Manifests = Validate(document.Manifests),
                },
            _ => throw CreateInvalidError("it is not a manifest or an index of OCI, or of Docker's schema 2."),
        };
    }

    private static ManifestDocument Deserialize(byte[] json)
    {
        try
        {
            return ManifestDocument.FromBytes(json);
        }
        catch (JsonException ex)
        {
            throw CreateInvalidError($"its JSON has an error or lacks a member at {ex.Path}.");
        }
    }

    private static IReadOnlyList<ContentDescriptor> Validate(IReadOnlyList<ContentDescriptor>? descriptors) =>
        descriptors is null ? []
        : descriptors.Count <= MaxDescriptors && descriptors.All(descriptor => descriptor is not null) ? descriptors
        : throw CreateInvalidError($"it may list at most {MaxDescriptors} descriptors, and none may be null.");

    private static RegistryException CreateInvalidError(string reason) =>
        new(400, RegistryErrorCode.ManifestInvalid, $"The manifest is invalid: {reason}");
}
