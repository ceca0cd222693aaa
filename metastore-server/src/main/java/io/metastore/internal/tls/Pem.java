package io.metastore.internal.tls;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CRLException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.RSAPublicKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.nist.NISTNamedCurves;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.crypto.params.AsymmetricKeyParameter;
import org.bouncycastle.crypto.params.ECPrivateKeyParameters;
import org.bouncycastle.crypto.params.ECPublicKeyParameters;
import org.bouncycastle.crypto.params.Ed25519PrivateKeyParameters;
import org.bouncycastle.crypto.util.PrivateKeyFactory;
import org.bouncycastle.crypto.util.SubjectPublicKeyInfoFactory;

/**
 * Reads PEM files in every form that etcd accepts: certificates, private keys as PKCS#8, PKCS#1 or SEC 1, and public keys
 * alone or in a certificate. Bouncy Castle converts between the encodings; the keys themselves are the JDK's.
 *
 * <p>Bouncy Castle's PEM parser cannot replace this class, because it decides by a block's label, which Go ignores.
 */
public final class Pem {
    private static final Pattern BLOCK = Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----([^-]*)-----END \\1-----");

    /** Base64 can begin a line with two slashes too, so they count only in front of a block's boundary. */
    private static final Pattern COMMENT = Pattern.compile("(?m)^[\\h\\uFEFF]*+(?:[#;]|//\\h*+-----)[^\\r\\n]*+");

    /** An RSA key of 16,384 bits has 9 KiB. */
    private static final int MAX_KEY_BYTES = 64 << 10;

    /** A parsed list takes up to 18 times its size, and a reload holds two. */
    static final long MAX_CRL_BYTES = Runtime.getRuntime().maxMemory() / 64;

    /** The first byte of DER. The JDK reads any other file as text. */
    private static final int SEQUENCE = 0x30;

    private static final String TOO_DEEP = "ASN.1 exceeds " + DerNesting.MAX_DEPTH + " levels of nesting";

    private Pem() {}

    private static final class Block {
        private final String label;
        private final byte[] der;

        Block(String label, byte[] der) throws InvalidKeySpecException {
            if (der.length > MAX_KEY_BYTES) {
                throw new InvalidKeySpecException("the key exceeds " + MAX_KEY_BYTES + " bytes");
            }
            if (DerNesting.isTooDeep(der)) {
                throw new InvalidKeySpecException(TOO_DEEP);
            }
            this.label = label;
            this.der = der;
        }
    }

    /** {@code curveBits} selects the curve of an EC key that does not name one. */
    public static PrivateKey privateKey(byte[] pem, KeyFactory factory, int curveBits) throws GeneralSecurityException {
        return factory.generatePrivate(pkcs8(block(pem), curveBits));
    }

    public static PublicKey publicKey(byte[] pem, KeyFactory factory) throws GeneralSecurityException {
        Block block = block(pem);
        return switch (block.label) {
            case "CERTIFICATE" -> {
                PublicKey certified = CertificateFactory.getInstance("X.509")
                        .generateCertificate(new ByteArrayInputStream(block.der))
                        .getPublicKey();
                // The key factory rejects a key of the wrong type.
                yield factory.generatePublic(new X509EncodedKeySpec(certified.getEncoded()));
            }
            case "RSA PUBLIC KEY" ->
                factory.generatePublic(
                        new X509EncodedKeySpec(encode(() -> new SubjectPublicKeyInfo(rsa(), block.der).getEncoded())));
            default -> factory.generatePublic(new X509EncodedKeySpec(block.der));
        };
    }

    /** Reads the certificates of a PEM file and skips its other blocks and text. Also accepts DER and PKCS#7. */
    public static X509Certificate[] certificates(byte[] file) throws CertificateException {
        X509Certificate[] certificates =
                CertificateFactory.getInstance("X.509").generateCertificates(der(file, "CERTIFICATE")).stream()
                        .map(X509Certificate.class::cast)
                        .toArray(X509Certificate[]::new);
        if (certificates.length == 0) {
            throw new CertificateException("no certificate in the file");
        }
        return certificates;
    }

    /** Reads all revocation lists of a PEM or DER file, which must have at least one. */
    public static List<X509CRL> revocationLists(byte[] file) throws CRLException, CertificateException {
        ByteArrayInputStream der = der(file, "X509 CRL");
        if (der.available() > MAX_CRL_BYTES) {
            throw new CRLException(
                    "the revocation list exceeds " + MAX_CRL_BYTES + " bytes: shorten it, or raise --memory-budget");
        }
        List<X509CRL> lists = CertificateFactory.getInstance("X.509").generateCRLs(der).stream()
                .map(X509CRL.class::cast)
                .toList();
        int begun = textOf(file).split("-----BEGIN X509 CRL-----", -1).length - 1;
        if (lists.isEmpty() || lists.size() < begun) {
            throw new CRLException("the file has no revocation list, or an incomplete one");
        }
        if (begun > 0 && textOf(file).contains("\0")) {
            throw new CRLException("the file mixes PEM and DER: convert all lists to one form");
        }
        return lists;
    }

    /** Returns the contents of the blocks with this label, or the whole file if there is none. */
    private static ByteArrayInputStream der(byte[] file, String label) throws CertificateException {
        ByteArrayOutputStream der = new ByteArrayOutputStream();
        try {
            blocks(file, label)
                    .forEach(base64 -> der.writeBytes(Base64.getMimeDecoder().decode(base64)));
        } catch (IllegalArgumentException malformed) {
            throw new CertificateException("malformed PEM block: " + malformed.getMessage(), malformed);
        }
        if (der.size() == 0 && textOf(file).startsWith("\uFFFD")) {
            throw new CertificateException("the file is neither DER nor PEM in UTF-8");
        }
        byte[] bytes = der.toByteArray();
        if (bytes.length == 0) {
            bytes = file.length > 0 && file[0] == SEQUENCE ? file : textOf(file).getBytes(StandardCharsets.UTF_8);
        }
        if (bytes.length > 0 && bytes[0] == SEQUENCE && DerNesting.isTooDeep(bytes)) {
            throw new CertificateException(TOO_DEEP);
        }
        return new ByteArrayInputStream(bytes);
    }

    /** Returns the base64 text of the blocks with this label. */
    static List<String> blocks(byte[] file, String label) {
        return BLOCK.matcher(textOf(file))
                .results()
                .filter(block -> block.group(1).equals(label))
                .map(block -> block.group(2))
                .toList();
    }

    /** Drops the lines that are commented out. Text outside the blocks may have any encoding. */
    private static String textOf(byte[] file) {
        return COMMENT.matcher(TextFiles.decode(file)).replaceAll("");
    }

    /**
     * Reads the private key of a certificate from a file that may also hold the certificate.
     *
     * @throws GeneralSecurityException if the file has no private key, or the key does not match
     */
    public static PrivateKey privateKeyOf(byte[] pem, PublicKey certified) throws GeneralSecurityException {
        boolean curve = certified instanceof ECPublicKey;
        int bits = curve
                ? ((ECPublicKey) certified).getParams().getCurve().getField().getFieldSize()
                : 0;
        Matcher matcher = BLOCK.matcher(textOf(pem));
        while (matcher.find()) {
            String label = matcher.group(1);
            if (!label.endsWith("PRIVATE KEY") || label.startsWith("ENCRYPTED")) {
                continue;
            }
            byte[] der = Base64.getMimeDecoder().decode(matcher.group(2));
            PrivateKey key = KeyFactory.getInstance(certified.getAlgorithm())
                    .generatePrivate(pkcs8(new Block(label, der), bits));
            requirePair(key, certified);
            return key;
        }
        throw new InvalidKeySpecException(
                textOf(pem).contains("ENCRYPTED")
                        ? "the private key is encrypted; decrypt it with openssl pkey"
                        : "no private key in the file; expected PEM in UTF-8");
    }

    private static void requirePair(PrivateKey key, PublicKey certified) throws GeneralSecurityException {
        // A trial RSA signature takes tens of milliseconds in a JVM that has just started.
        if (key instanceof RSAPrivateCrtKey rsa
                && certified instanceof RSAPublicKey expected
                && isPair(rsa, expected)) {
            return;
        }
        Signature signature = Signature.getInstance(
                switch (certified.getAlgorithm()) {
                    case "RSA" -> "SHA256withRSA";
                    case "EC" -> "SHA256withECDSA";
                    default -> certified.getAlgorithm();
                });
        byte[] testMessage = {1, 2, 3};
        signature.initSign(key);
        signature.update(testMessage);
        byte[] signed = signature.sign();
        signature.initVerify(certified);
        signature.update(testMessage);
        if (!signature.verify(signed)) {
            throw new InvalidKeySpecException("private key does not match public key");
        }
    }

    private static boolean isPair(RSAPrivateCrtKey key, RSAPublicKey certified) {
        BigInteger p = key.getPrimeP();
        BigInteger q = key.getPrimeQ();
        BigInteger e = certified.getPublicExponent();
        return p.multiply(q).equals(certified.getModulus())
                && key.getModulus().equals(certified.getModulus())
                && key.getPublicExponent().equals(e)
                && areInverses(e, key.getPrimeExponentP(), p.subtract(BigInteger.ONE))
                && areInverses(e, key.getPrimeExponentQ(), q.subtract(BigInteger.ONE))
                && areInverses(q, key.getCrtCoefficient(), p);
    }

    private static boolean areInverses(BigInteger a, BigInteger b, BigInteger modulus) {
        return modulus.signum() > 0 && a.multiply(b).mod(modulus).equals(BigInteger.ONE);
    }

    private static Block block(byte[] pem) throws InvalidKeySpecException {
        Matcher matcher = BLOCK.matcher(textOf(pem));
        while (matcher.find()) {
            // OpenSSL writes a block that names the curve in front of an EC key.
            if (!matcher.group(1).equals("EC PARAMETERS")) {
                return new Block(matcher.group(1), Base64.getMimeDecoder().decode(matcher.group(2)));
            }
        }
        throw new InvalidKeySpecException("no PEM block");
    }

    /** Converts a private key to PKCS#8. */
    private static PKCS8EncodedKeySpec pkcs8(Block block, int curveBits) throws InvalidKeySpecException {
        return new PKCS8EncodedKeySpec(encode(() -> {
            // Go ignores the label. The field after the version is the modulus in PKCS#1 and the key in SEC 1.
            ASN1Encodable field = ASN1Sequence.getInstance(block.der).getObjectAt(1);
            if (field instanceof ASN1Sequence) {
                return block.der;
            }
            return new PrivateKeyInfo(field instanceof ASN1Integer ? rsa() : curveOf(block.der, curveBits), block.der)
                    .getEncoded();
        }));
    }

    private static AlgorithmIdentifier rsa() {
        return new AlgorithmIdentifier(PKCSObjectIdentifiers.rsaEncryption, DERNull.INSTANCE);
    }

    private static AlgorithmIdentifier curveOf(byte[] sec1, int defaultBits) throws IOException {
        ASN1ObjectIdentifier curve =
                ECPrivateKey.getInstance(sec1).getParametersObject() instanceof ASN1ObjectIdentifier named
                        ? named
                        : NISTNamedCurves.getOID("P-" + defaultBits);
        if (curve == null) {
            throw new IOException("unsupported elliptic curve");
        }
        return new AlgorithmIdentifier(X9ObjectIdentifiers.id_ecPublicKey, curve);
    }

    /** Derives the public key of a private key. */
    public static PublicKey publicOf(PrivateKey key, KeyFactory factory) throws GeneralSecurityException {
        if (key instanceof RSAPrivateCrtKey rsa) {
            return factory.generatePublic(new RSAPublicKeySpec(rsa.getModulus(), rsa.getPublicExponent()));
        }
        byte[] encoded = encode(() -> {
            AsymmetricKeyParameter derived = publicOf(PrivateKeyFactory.createKey(key.getEncoded()));
            return SubjectPublicKeyInfoFactory.createSubjectPublicKeyInfo(derived)
                    .getEncoded();
        });
        return factory.generatePublic(new X509EncodedKeySpec(encoded));
    }

    private static AsymmetricKeyParameter publicOf(AsymmetricKeyParameter key) throws IOException {
        if (key instanceof ECPrivateKeyParameters ec) {
            return new ECPublicKeyParameters(ec.getParameters().getG().multiply(ec.getD()), ec.getParameters());
        }
        if (key instanceof Ed25519PrivateKeyParameters ed) {
            return ed.generatePublicKey();
        }
        throw new IOException("cannot derive the public key from this private key");
    }

    private interface Encoder {
        byte[] encode() throws IOException;
    }

    /** Bouncy Castle reports malformed DER with several unchecked exceptions. */
    private static byte[] encode(Encoder encoder) throws InvalidKeySpecException {
        try {
            return encoder.encode();
        } catch (IOException | RuntimeException malformed) {
            throw new InvalidKeySpecException("invalid key: " + malformed.getMessage(), malformed);
        }
    }
}
